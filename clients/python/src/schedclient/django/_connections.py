"""Gives an attempt the database connections that Django gives a request."""

from asgiref.sync import ThreadSensitiveContext, sync_to_async
from django import db


class ConnectionRenewal:
    """Closes broken and expired connections. They belong to a thread, so a coroutine gets a thread for its queries."""

    def __enter__(self) -> None:
        db.reset_queries()
        db.close_old_connections()

    def __exit__(self, *_: object) -> None:
        db.close_old_connections()

    async def __aenter__(self) -> None:
        self._thread = ThreadSensitiveContext()  # type: ignore[no-untyped-call]
        await self._thread.__aenter__()  # type: ignore[no-untyped-call]

    async def __aexit__(self, *error: object) -> None:
        try:
            await sync_to_async(db.connections.close_all)()
        finally:
            await self._thread.__aexit__(*error)  # type: ignore[no-untyped-call]
