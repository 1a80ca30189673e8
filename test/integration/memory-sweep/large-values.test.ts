// The memory sweep, on the largest value that fits.

import { long } from "../../support/long-tests.ts";
import { scenario } from "../../support/scenario.ts";
import { defineSweeps } from "./scenarios.ts";

defineSweeps(long(scenario), "large");
