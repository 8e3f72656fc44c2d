// A test mode that needs no cluster. See docs/develop/testing-jobs.md.
export { SchedTestError, type SubmittedBatch, type SubmittedJob } from "./jobs.js";
export { type Match, type RunOptions, SchedTest } from "./mode.js";
export { PENDING } from "./runner.js";
export type { SubmittedSchedule } from "./schedules.js";
