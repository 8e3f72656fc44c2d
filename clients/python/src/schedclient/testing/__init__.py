"""A test mode that needs no cluster: it records submissions, and runs handlers on request.

Use the pytest fixture ``sched_test``, or ``with SchedTest() as sched_test:``. See docs/develop/testing-jobs.md.
"""

from ._jobs import SchedTestError, SubmittedBatch, SubmittedJob
from ._mode import AsyncSchedTest, RunOptions, SchedTest
from ._runner import PENDING
from ._schedules import SubmittedSchedule

__all__ = [
    "PENDING",
    "AsyncSchedTest",
    "RunOptions",
    "SchedTest",
    "SchedTestError",
    "SubmittedBatch",
    "SubmittedJob",
    "SubmittedSchedule",
]
