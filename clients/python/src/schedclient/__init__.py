"""Runs functions as jobs on Sched, a distributed job scheduler.

Define jobs with ``@sched.job`` on a ``Sched`` or an ``AsyncSched``, submit them with ``submit``, and start a worker
with ``python -m schedclient work app:sched``. See docs/develop/python.md.
"""

import typing as _typing

from . import _hints
from ._batches import AsyncBatch, Batch
from ._calendars import AsyncCalendars, CalendarInfo, CalendarOptions, CalendarResult, Calendars
from ._clients import AsyncSched, Sched
from ._definitions import AsyncJobDefinition, JobDefinition
from ._durations import Duration
from ._errors import (
    ChildFailed,
    Fail,
    JobCancelledError,
    JobFailedError,
    RateLimited,
    ResultError,
    SchedError,
    Snooze,
    SubmitManyError,
    Suspended,
    UnreadablePayload,
)
from ._handles import AsyncJobHandle, JobHandle
from ._keys import AsyncKeys, KeyLimits, Keys, KeySettings, PauseOptions
from ._models import (
    BatchInfo,
    BatchState,
    ChildGroup,
    ChildOrigin,
    ChildOutcome,
    FailedChild,
    JobInfo,
    JobState,
    Pause,
    PauseSource,
    Progress,
    StepInfo,
    WaitTarget,
)
from ._options import (
    After,
    BackfillOptions,
    BatchOptions,
    CancelOptions,
    ClientOptions,
    DefinitionOptions,
    DueOptions,
    JobOptions,
    PreparedJob,
    QueueOptions,
    RateLimit,
    RequeueOptions,
    ScheduleFilter,
    ScheduleOptions,
)
from ._outbox import AsyncOutbox, Outbox
from ._payload_codec import AesGcmCodec, CodecError, KeyDeletedError, PayloadCodec
from ._schedule_info import (
    OccurrenceRecord,
    ScheduleInfo,
    ScheduleJob,
    SchedulePreview,
    ScheduleState,
    UpcomingOccurrence,
)
from ._waits import AwaitedTarget, WaitOutcome
from ._worker.context import AsyncJobContext, JobContext, current_job
from ._worker.lease import StopReason
from ._worker.settings import WorkerOptions
from ._worker.worker import Worker

__all__ = [
    "AesGcmCodec",
    "After",
    "AsyncBatch",
    "AsyncCalendars",
    "AsyncJobContext",
    "AsyncJobDefinition",
    "AsyncJobHandle",
    "AsyncKeys",
    "AsyncOutbox",
    "AsyncSched",
    "AwaitedTarget",
    "BackfillOptions",
    "Batch",
    "BatchInfo",
    "BatchOptions",
    "BatchState",
    "CalendarInfo",
    "CalendarOptions",
    "CalendarResult",
    "Calendars",
    "CancelOptions",
    "ChildFailed",
    "ChildGroup",
    "ChildOrigin",
    "ChildOutcome",
    "ClientOptions",
    "CodecError",
    "DefinitionOptions",
    "DueOptions",
    "Duration",
    "Fail",
    "FailedChild",
    "JobCancelledError",
    "JobContext",
    "JobDefinition",
    "JobFailedError",
    "JobHandle",
    "JobInfo",
    "JobOptions",
    "JobState",
    "KeyDeletedError",
    "KeyLimits",
    "KeySettings",
    "Keys",
    "OccurrenceRecord",
    "Outbox",
    "Pause",
    "PauseOptions",
    "PauseSource",
    "PayloadCodec",
    "PreparedJob",
    "Progress",
    "QueueOptions",
    "RateLimit",
    "RateLimited",
    "RequeueOptions",
    "ResultError",
    "Sched",
    "SchedError",
    "ScheduleFilter",
    "ScheduleInfo",
    "ScheduleJob",
    "ScheduleOptions",
    "SchedulePreview",
    "ScheduleState",
    "Snooze",
    "StepInfo",
    "StopReason",
    "SubmitManyError",
    "Suspended",
    "UnreadablePayload",
    "UpcomingOccurrence",
    "WaitOutcome",
    "WaitTarget",
    "Worker",
    "WorkerOptions",
    "current_job",
]

if not _typing.TYPE_CHECKING:  # A type checker would accept every name.

    def __getattr__(name):
        raise _hints.missing_export(name)
