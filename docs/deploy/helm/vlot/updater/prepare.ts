// Removes the settings of a rolling update from a StatefulSet, which restarts no pod. Kubernetes adds them by default and refuses the
// strategy OnDelete while they exist, and the server-side apply of Helm 4 cannot remove a field that Helm has not set.

import { request, statefulSetPath } from "./api.ts";

await request("PATCH", statefulSetPath, { spec: { updateStrategy: { rollingUpdate: null } } });
