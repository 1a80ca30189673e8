// INFO about what Redis has in modules.

import { builtInModules } from "../../commands/server/built-in-modules.ts";
import type { SearchStatus } from "../../node/status/status.ts";
import type { Field, Section } from "./info-section.ts";
import { escapedBytes } from "../../base/byte-strings.ts";

/** The section Search is left out while there is no index. */
export function moduleSections(search: () => SearchStatus | null): readonly Section[] {
  const indexes: Section["fields"] = () => {
    const status = search();
    if (status === null) return null;
    return [
      ["search_number_of_indexes", status.indexCount],
      ["search_used_memory_indexes", status.bytes],
      ["search_indexes_building", status.buildingCount],
      ["search_keys_to_index", status.changedKeyCount],
      ["search_errors_indexing_failures", status.failureCount],
      ["search_indexes_suspended", status.suspendedNames.length],
      [
        "search_suspended_names",
        status.suspendedNames.map((name) => `"${escapedBytes(name, 64)}"`).join(" "),
      ],
    ];
  };
  return [
    { name: "modules", title: "Modules", level: "default", fields: modules },
    { name: "search", title: "Search", level: "default", fields: indexes },
  ];
}

function modules(): readonly Field[] {
  return builtInModules.map(({ name, version }) => [
    "module",
    `name=${name},ver=${version},api=1,filters=0,usedby=[],using=[],options=[]`,
  ]);
}
