// The memory sweep, on many small keys.

import { long } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import { defineSweeps } from "./scenarios.ts";

defineSweeps(long(scenario), "small");
