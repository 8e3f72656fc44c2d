"""Submits a group of children, and reads their outcomes.

Payloads and results are converted in the handler's thread. The coroutines run on the I/O thread.
"""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from typing import Any
from urllib.parse import urlencode

from .._codec import encode_request, read_result, typed_result
from .._contract import MAX_JOBS_PER_REQUEST
from .._errors import ChildFailed, ResultError, SchedError
from .._models import ChildOutcome, Json, WaitTarget
from .._options import PreparedJob
from .._splitting import MAX_ITEM_BYTES_PER_REQUEST, body_of, count_that_fits
from .group_identity import identity_of
from .guard import CallGuard
from .lease import Lease
from .settings import log

MAX_CHILDREN = 10_000
MAX_LISTED_FAILURES = 10

PERMANENT_REASONS = (
    "FAMILY_TOO_LARGE",
    "DEPENDENCY_CYCLE",
    "INVALID_FIELD",
    "INVALID_STATE",
    "PAYLOAD_TOO_LARGE",
    "DUE_OUT_OF_RANGE",
)


class GroupRunner:
    """Runs one group that the guard has admitted."""

    def __init__(self, lease: Lease, guard: CallGuard, name: str, jobs: Sequence[PreparedJob[Any]]) -> None:
        if len(jobs) > MAX_CHILDREN:
            guard.fail(f"The group '{name}' has over {MAX_CHILDREN:,} children. Use a batch, or several groups.")
        specs = [lease.core.spec_of_child(job) for job in jobs]
        if any("id" in spec or "batch" in spec for spec in specs):
            guard.fail(f"A child in group '{name}' has the option 'id' or 'batch'. Remove it: the cluster assigns IDs.")
        self._lease = lease
        self._guard = guard
        self._name = name
        self._codecs = [job._result for job in jobs]
        self._jobs = [encode_request(spec) for spec in specs]
        self._specs = specs

        # The hashes are computed here, unless the codec is needed for them.
        self._identity = {} if lease.core.encoder.has_codec else identity_of(specs)
        self._page_bytes = MAX_ITEM_BYTES_PER_REQUEST
        self._finished: list[Json] = []
        self.outcomes: list[ChildOutcome[Any]] = []

    async def run(self) -> None:
        """Reads the outcomes if the group has finished. Otherwise it submits the missing children, and suspends."""
        try:
            await self._submit()
        except SchedError as error:
            if error.reason == "CHILDREN_CHANGED":
                self._guard.wait_for_another_build(f"{error.reason}: {error}")
            if error.reason in PERMANENT_REASONS:
                self._guard.fail(f"The group '{self._name}' was rejected with {error.reason}. {error}")
            raise
        while (start := len(self._finished)) < len(self._jobs):
            self._guard.check()
            page = await self._lease.read(f"children?{urlencode({'name': self._name, 'first_index': start})}")
            self._finished += page["outcomes"]
        for index, child in enumerate(self._finished):
            target = WaitTarget.parse(child)
            self.outcomes.append(ChildOutcome(target.job, index, target.status, child.get("error", ""), self._result))
        self._guard.finish(self._name)

    def results(self) -> list[Any]:
        self._raise_if_failed()
        return [each.result() for each in self.outcomes]

    def _raise_if_failed(self) -> None:
        if failures := [each for each in self.outcomes if not each.succeeded]:
            raise ChildFailed(self._name, len(self.outcomes), len(failures), failures[:MAX_LISTED_FAILURES])

    def _result(self, index: int) -> Any:
        if not self.outcomes[index].succeeded:
            self._raise_if_failed()
        child = self._finished[index] | {"id": self.outcomes[index].id}
        try:
            read_result(child)
        except ResultError as error:
            self._guard.fail(f"Child {index} of group '{self._name}' has no usable result. {error}")
        try:
            return typed_result(child, self._codecs[index])
        except ResultError as error:
            self._guard.wait_for_another_build(f"This build cannot read child {index} of '{self._name}'. {error}")

    async def _submit(self) -> None:
        encoder, key = self._lease.core.encoder, self._lease.key
        if encoder.has_codec:
            salt = await encoder.salt_of_children(self._lease.id, key)
            self._identity = await asyncio.to_thread(identity_of, self._specs, salt)
        response = await self._send({}, [])
        if response.get("payloads_changed"):
            log.warning(
                "Job %s passes other payloads to its group '%s' than an earlier attempt did. It gets the results of "
                "the existing children, by position.",
                self._lease.id,
                self._name,
            )
        if encoder.has_codec and response["state"] != "CHILDREN_FINISHED":
            self._jobs = [encode_request(await encoder.encode_job(spec, "", key)) for spec in self._specs]
        validated, quota_bytes = 0, 0
        while response["state"] != "CHILDREN_FINISHED":
            start = response.get("next_index", 0)
            page = self._page_at(start)

            # All children of a new group are validated before the first is created.
            must_validate = response["state"] == "CHILDREN_NEW" and max(len(page), validated) < len(self._jobs)
            try:
                if must_validate:
                    page = self._page_at(validated)
                    checked = await self._send({"first_index": validated, "validate_only": True}, page)
                    validated, quota_bytes = validated + len(page), quota_bytes + int(checked.get("quota_bytes", 0))
                else:
                    response = await self._send({"first_index": start, "quota_bytes": quota_bytes}, page)
            except SchedError as error:
                if error.reason != "MESSAGE_TOO_LARGE" or len(page) <= 1:
                    raise
                self._page_bytes = sum(map(len, page)) // 2

    def _page_at(self, start: int) -> list[bytes]:
        jobs = self._jobs[start : start + MAX_JOBS_PER_REQUEST]
        return jobs[: count_that_fits([len(job) for job in jobs], self._page_bytes)]

    async def _send(self, fields: Json, jobs: Sequence[bytes]) -> Json:
        self._guard.check_at_safe_point()
        head = encode_request({"name": self._name, **self._identity, **fields}).removesuffix(b"}")
        return await self._lease.run_children(body_of(b'%b,"jobs":[%b]}' % (head, b",".join(jobs)), len(jobs)))
