// Generated from the option idempotency_level in wire/api/schedapi/v1/.
// Do not edit. To regenerate, run ReferenceTests (tests/unit/docs) with UPDATE_GOLDEN=1.

// biome-ignore format: Generated.
export const NON_IDEMPOTENT_ROUTES = [
  "POST /v1/jobs:requeue",
  "POST /v1/jobs:reschedule",
  "POST /v1/queues/[^/]+:poll",
];
