// Generated from the options in wire/api/schedapi/v1/.
// Do not edit. To regenerate, run 'make docs-reference'.

export const MAX_ACKS_PER_REQUEST = 1_000;
export const MAX_CALLS_PER_REQUEST = 256;
export const MAX_CONTINUATIONS = 50;
export const MAX_HEADERS = 32;
export const MAX_HEADER_BYTES = 4_096;
export const MAX_JOBS_PER_POLL = 100;
export const MAX_JOBS_PER_REQUEST = 1_000;
export const MAX_KEYS_PER_PAGE = 1_000;
export const MAX_PAYLOAD_BYTES = 262_144;
export const MAX_PROGRESS_NOTE_CHARS = 256;
export const MAX_RESULT_BYTES = 262_144;
export const MAX_SESSION_TTL_MS = 43_200_000;
export const MIN_SESSION_TTL_MS = 10_000;

// biome-ignore format: Generated.
export const NON_IDEMPOTENT_ROUTES = [
  "DELETE /v1/unique-keys/[^/]+",
  "POST /v1/jobs:requeue",
  "POST /v1/jobs:reschedule",
  "POST /v1/multicall",
  "POST /v1/queues/[^/]+:poll",
  "POST /v1/unique-keys:cancel",
];

// biome-ignore format: Generated.
export const NOT_APPLIED_REASONS = [
  "NO_LEADER",
  "OVERLOADED",
  "DISK_HUNG",
];

export const RETRYABLE_BY_REASON: ReadonlyMap<string, boolean> = new Map([
  ["INVALID_FIELD", false],
  ["PAYLOAD_TOO_LARGE", false],
  ["REQUEST_TOO_LARGE", false],
  ["DUE_OUT_OF_RANGE", false],
  ["JOB_ID_REUSED", false],
  ["JOB_NOT_FOUND", false],
  ["QUEUE_NOT_FOUND", false],
  ["NAMESPACE_NOT_FOUND", false],
  ["ALREADY_FINISHED", false],
  ["LEASE_LOST", false],
  ["ALREADY_ACKED", false],
  ["SESSION_EXPIRED", false],
  ["NO_LEADER", true],
  ["COMMIT_UNKNOWN", true],
  ["LOG_FULL", false],
  ["OVERLOADED", true],
  ["LIMIT_REACHED", false],
  ["NOT_SUPPORTED", false],
  ["STOPPING", true],
  ["NOT_LEADER", false],
  ["MESSAGE_TOO_LARGE", false],
  ["INTERNAL_ERROR", false],
  ["INVALID_STATE", false],
  ["LEASE_NOT_OWNED", false],
  ["UNIQUE_CONFLICT", false],
  ["SCHEDULE_NOT_FOUND", false],
  ["ETAG_MISMATCH", false],
  ["NEVER_FIRES", false],
  ["MEMBER_EXISTS", false],
  ["MEMBER_NOT_FOUND", false],
  ["CANNOT_JOIN", false],
  ["WOULD_LOSE_QUORUM", false],
  ["CHANGE_IN_PROGRESS", false],
  ["DISK_FULL", false],
  ["APPLY_FAILED", true],
  ["REQUEST_SKIPPED", false],
  ["DISK_HUNG", true],
  ["BULK_OPERATION_NOT_FOUND", false],
  ["NO_CLOCK_QUORUM", false],
  ["NO_CHECKPOINT", true],
  ["CLUSTER_PAUSED", true],
  ["QUOTA_EXCEEDED", false],
  ["NOT_EMPTY", false],
  ["WORKER_NOT_FOUND", false],
  ["TOKEN_REQUIRED", false],
  ["TOKEN_INVALID", false],
  ["PERMISSION_DENIED", false],
  ["TOKEN_NOT_FOUND", false],
  ["ALERT_NOT_FOUND", false],
  ["CHANNEL_NOT_FOUND", false],
  ["UNKNOWN_METHOD", false],
  ["BATCH_NOT_FOUND", false],
  ["BATCH_DONE", false],
  ["BATCH_EXISTS", false],
  ["RECORD_CORRUPT", false],
  ["MEMORY_FULL", false],
  ["CALENDAR_NOT_FOUND", false],
  ["CALENDAR_IN_USE", false],
  ["OWNED_BY_OTHER_SET", false],
  ["UNKNOWN_FIELD", false],
  ["FEATURE_NOT_ENABLED", false],
  ["DEPENDENCY_CYCLE", false],
  ["CHILDREN_CHANGED", false],
  ["FAMILY_TOO_LARGE", false],
  ["STEPS_TOO_LARGE", false],
  ["SIGNAL_TOO_LATE", false],
  ["TOO_MANY_SIGNALS", false],
]);
