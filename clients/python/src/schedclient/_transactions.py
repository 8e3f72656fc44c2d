"""Runs the outbox's statements in the application's transaction, through its own database library."""

import inspect
import re
import sys
from collections.abc import Awaitable, Callable, Mapping, Sequence
from typing import Any, cast

from ._scalars import show

Rows = Sequence[Any]
Query = Callable[[str, list[str]], Rows]
"""Runs a statement with the placeholders $1, $2 and so on, and returns its rows."""
AsyncQuery = Callable[[str, list[str]], Awaitable[Rows]]

_PLACEHOLDER = re.compile(r"\$(\d)")

_EXPECTED = "a psycopg or Django connection, a SQLAlchemy session or connection, or a function (sql, values) -> rows"


def query_in(transaction: Any) -> Query:
    """Raises TypeError if the object is not a blocking kind of transaction."""
    if _is_asynchronous(transaction):
        raise TypeError(f"{show(transaction)} is asynchronous. Use 'await sched.aio.in_transaction(...).submit(...)'.")
    if _is_of(transaction, "sqlalchemy.orm", "Session", "scoped_session") or _is_of(
        transaction, "sqlalchemy", "Connection"
    ):
        return lambda sql, values: transaction.execute(*_for_sqlalchemy(sql, values)).all()
    if hasattr(transaction, "cursor"):

        def query(sql: str, values: list[str]) -> Rows:
            with _cursor_of(transaction) as cursor:
                cursor.execute(_PLACEHOLDER.sub("%s", sql), values)
                return list(cursor.fetchall())

        return query
    return cast(Query, _check_adapter(transaction))


def async_query_in(transaction: Any) -> AsyncQuery:
    """Raises TypeError if the object is not an asynchronous kind of transaction."""

    async def through_sqlalchemy(sql: str, values: list[str]) -> Rows:
        return list((await transaction.execute(*_for_sqlalchemy(sql, values))).all())

    async def through_psycopg(sql: str, values: list[str]) -> Rows:
        async with _cursor_of(transaction) as cursor:
            await cursor.execute(_PLACEHOLDER.sub("%s", sql), values)
            return list(await cursor.fetchall())

    if _is_asynchronous_sqlalchemy(transaction):
        return through_sqlalchemy
    if _is_of(transaction, "psycopg", "AsyncConnection"):
        return through_psycopg
    if hasattr(transaction, "cursor") or hasattr(transaction, "execute"):
        raise TypeError(
            f"{show(transaction)} is not an asynchronous psycopg connection, or SQLAlchemy session or connection. If "
            "it blocks, use sched.sync.in_transaction(...). Otherwise pass a function (sql, values) -> rows."
        )
    return cast(AsyncQuery, _check_adapter(transaction))


def first_column(row: Any) -> Any:
    return next(iter(row.values())) if isinstance(row, Mapping) else row[0]


def _check_adapter(transaction: Any) -> Any:
    # A sessionmaker and Django's atomic() are callable too.
    is_of_library = _is_of(transaction, "sqlalchemy.orm", "sessionmaker") or hasattr(transaction, "__enter__")
    if (
        not callable(transaction)
        or is_of_library
        or _is_of(transaction, "sqlalchemy.ext.asyncio", "async_sessionmaker")
    ):
        raise TypeError(f"The transaction is {show(transaction)}, but must be {_EXPECTED}.")
    return transaction


def _is_asynchronous(transaction: Any) -> bool:
    return (
        _is_asynchronous_sqlalchemy(transaction)
        or _is_of(transaction, "psycopg", "AsyncConnection")
        or inspect.iscoroutinefunction(transaction)
    )


def _is_asynchronous_sqlalchemy(transaction: Any) -> bool:
    return _is_of(transaction, "sqlalchemy.ext.asyncio", "AsyncSession", "AsyncConnection", "async_scoped_session")


def _is_of(value: object, module: str, *classes: str) -> bool:
    """The libraries are optional. An application that has such an object has imported its module."""
    return any(isinstance(value, getattr(sys.modules.get(module), name, ())) for name in classes)


def _cursor_of(connection: Any) -> Any:
    if _is_of(connection, "psycopg", "BaseConnection"):
        # The application's row factory may build any kind of object.
        return connection.cursor(row_factory=sys.modules["psycopg.rows"].tuple_row)
    return connection.cursor()


def _for_sqlalchemy(sql: str, values: list[str]) -> tuple[Any, dict[str, str]]:
    statement = sys.modules["sqlalchemy"].text(_PLACEHOLDER.sub(r":value\1", sql))
    return statement, {f"value{number}": value for number, value in enumerate(values, 1)}
