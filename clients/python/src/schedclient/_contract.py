# Generated from the options in wire/api/schedapi/v1/.
# Do not edit. To regenerate, run 'make docs-reference'.

MAX_ACKS_PER_REQUEST = 1_000
MAX_CALLS_PER_REQUEST = 256
MAX_CONTINUATIONS = 50
MAX_HEADERS = 32
MAX_HEADER_BYTES = 4_096
MAX_JOBS_PER_POLL = 100
MAX_JOBS_PER_REQUEST = 1_000
MAX_KEYS_PER_PAGE = 1_000
MAX_PAYLOAD_BYTES = 262_144
MAX_PROGRESS_NOTE_CHARS = 256
MAX_RESULT_BYTES = 262_144
MAX_SESSION_TTL_MS = 43_200_000
MIN_SESSION_TTL_MS = 10_000

NON_IDEMPOTENT_ROUTES = (
    "DELETE /v1/unique-keys/[^/]+",
    "POST /v1/jobs:requeue",
    "POST /v1/jobs:reschedule",
    "POST /v1/multicall",
    "POST /v1/queues/[^/]+:poll",
    "POST /v1/unique-keys:cancel",
)

NOT_APPLIED_REASONS = (
    "NO_LEADER",
    "OVERLOADED",
    "DISK_HUNG",
)

RETRYABLE_BY_REASON = {
    "INVALID_FIELD": False,
    "PAYLOAD_TOO_LARGE": False,
    "REQUEST_TOO_LARGE": False,
    "DUE_OUT_OF_RANGE": False,
    "JOB_ID_REUSED": False,
    "JOB_NOT_FOUND": False,
    "QUEUE_NOT_FOUND": False,
    "NAMESPACE_NOT_FOUND": False,
    "ALREADY_FINISHED": False,
    "LEASE_LOST": False,
    "ALREADY_ACKED": False,
    "SESSION_EXPIRED": False,
    "NO_LEADER": True,
    "COMMIT_UNKNOWN": True,
    "LOG_FULL": False,
    "OVERLOADED": True,
    "LIMIT_REACHED": False,
    "NOT_SUPPORTED": False,
    "STOPPING": True,
    "NOT_LEADER": False,
    "MESSAGE_TOO_LARGE": False,
    "INTERNAL_ERROR": False,
    "INVALID_STATE": False,
    "LEASE_NOT_OWNED": False,
    "UNIQUE_CONFLICT": False,
    "SCHEDULE_NOT_FOUND": False,
    "ETAG_MISMATCH": False,
    "NEVER_FIRES": False,
    "MEMBER_EXISTS": False,
    "MEMBER_NOT_FOUND": False,
    "CANNOT_JOIN": False,
    "WOULD_LOSE_QUORUM": False,
    "CHANGE_IN_PROGRESS": False,
    "DISK_FULL": False,
    "APPLY_FAILED": True,
    "REQUEST_SKIPPED": False,
    "DISK_HUNG": True,
    "BULK_OPERATION_NOT_FOUND": False,
    "NO_CLOCK_QUORUM": False,
    "NO_CHECKPOINT": True,
    "CLUSTER_PAUSED": True,
    "QUOTA_EXCEEDED": False,
    "NOT_EMPTY": False,
    "WORKER_NOT_FOUND": False,
    "TOKEN_REQUIRED": False,
    "TOKEN_INVALID": False,
    "PERMISSION_DENIED": False,
    "TOKEN_NOT_FOUND": False,
    "ALERT_NOT_FOUND": False,
    "CHANNEL_NOT_FOUND": False,
    "UNKNOWN_METHOD": False,
    "BATCH_NOT_FOUND": False,
    "BATCH_DONE": False,
    "BATCH_EXISTS": False,
    "RECORD_CORRUPT": False,
    "MEMORY_FULL": False,
    "CALENDAR_NOT_FOUND": False,
    "CALENDAR_IN_USE": False,
    "OWNED_BY_OTHER_SET": False,
    "UNKNOWN_FIELD": False,
    "FEATURE_NOT_ENABLED": False,
    "DEPENDENCY_CYCLE": False,
    "CHILDREN_CHANGED": False,
    "FAMILY_TOO_LARGE": False,
    "STEPS_TOO_LARGE": False,
    "SIGNAL_TOO_LATE": False,
    "TOO_MANY_SIGNALS": False,
}
