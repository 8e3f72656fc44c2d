export { AesGcmCodec, type AesGcmOptions } from "./aes-gcm.js";
export type { Batch, BatchInfo, BatchState } from "./batch.js";
export type { CalendarInfo, CalendarOptions, CalendarResult, Calendars, Weekday } from "./calendars.js";
export { Sched, type SchedOptions } from "./client.js";
export { CodecError, KeyDeletedError, type PayloadCodec } from "./codec.js";
export type { JobDefinition } from "./definition.js";
export {
  ChildFailed,
  Fail,
  JobAbortedError,
  JobFailedError,
  LostSlotsError,
  RateLimited,
  type RateLimitedOptions,
  ResultError,
  SchedError,
  Snooze,
  type StopReason,
  SubmitManyError,
  Suspended,
  UnreadableState,
} from "./errors.js";
export type {
  CancelOptions,
  ChildGroup,
  JobHandle,
  JobInfo,
  JobRef,
  JobState,
  RequeueOptions,
  StepInfo,
  WaitOptions,
  WatchOptions,
} from "./handle.js";
export type { Serialized } from "./json.js";
export type { KeyLimits, KeySettings, Keys, PauseOptions } from "./keys.js";
export type { Logger } from "./logger.js";
export type { JobRequest, RunMiddleware, SubmitMiddleware } from "./middleware.js";
export type {
  BatchOptions,
  ChildOptions,
  ChildrenOptions,
  DueOptions,
  JobOptions,
  JobTemplate,
  PreparedJob,
  SetOptions,
  SubmitOptions,
  UniqueOptions,
} from "./options.js";
export type { Outbox } from "./outbox.js";
export type { OutboxTransaction } from "./outbox-transaction.js";
export type { Pause, PauseSource } from "./pause.js";
export type { QueueOptions, RateLimit } from "./queue-options.js";
export type {
  OccurrenceOutcome,
  OccurrenceRecord,
  ScheduleInfo,
  SchedulePreview,
  ScheduleState,
  UpcomingOccurrence,
} from "./schedule-info.js";
export type { ScheduleOptions } from "./schedule-options.js";
export type {
  BackfillOptions,
  DeleteScheduleOptions,
  PauseScheduleOptions,
  ResumeScheduleOptions,
  ScheduleFilter,
} from "./schedules.js";
export type { TriggerOptions } from "./trigger.js";
export type { Duration, Time } from "./validation.js";
export type { AwaitedTarget, ChildOutcome, TargetStatus, WaitOutcome, WaitTarget, WaitTargets } from "./waits.js";
export type { Handler, JobContext, SignalOptions, WaitForOptions } from "./worker/context.js";
export type { WorkerOptions } from "./worker/settings.js";
export type { Worker } from "./worker/worker.js";
