import { testPlan } from "./plan_test.js";

testPlan("package");
