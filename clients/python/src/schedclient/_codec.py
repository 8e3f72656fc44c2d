"""Converts arguments and results to and from JSON.

The HTTP API stores a string as its bare text. Payloads and results are therefore sent as JSON text inside a string, so
that the stored bytes are valid JSON for every value.
"""

import base64
import contextlib
import functools
import inspect
import json
import math
import types
import typing
from collections.abc import Callable, Iterable, Mapping
from datetime import datetime, timedelta
from typing import Any

import pydantic
import pydantic_core

from ._convention import Convention
from ._errors import ClientFail, ResultError, UnreadablePayload
from ._models import Json, parse_if_json, read_bytes_field
from ._names import Field, Properties
from ._round_trip import find_change
from ._sets import SCALARS, with_sorted_sets

JSON_TYPE = "application/json"
BYTES_TYPE = "application/octet-stream"

# The start of the text that is stored in place of a result that cannot be stored.
UNSTORED_RESULT = "The handler's result could not be stored: "

# Pydantic writes this in place of a secret.
_SECRET_MASK = "**********"

# From this length on, a payload is worth encoding separately with Pydantic, which is nine times as fast for text.
_LONG_TEXT_CHARS = 1_000


def _reject(value: object) -> typing.NoReturn:
    raise TypeError(f"A {type(value).__name__} is not JSON. Annotate the parameter or result with its type.")


def _api_value(value: object) -> object:
    if isinstance(value, timedelta):
        return f"{round(value.total_seconds() * 1000)}ms"
    if isinstance(value, datetime):
        if value.utcoffset() is None:
            raise ValueError(f"The time {value} has no time zone. If it is a local time, call its astimezone().")
        return value.isoformat()
    if isinstance(value, Mapping):
        return dict(value)
    raise TypeError(f"A {type(value).__name__} cannot be sent as JSON: {value!r}.")


_VALUES = json.JSONEncoder(default=_reject, allow_nan=False, ensure_ascii=False, separators=(",", ":"))
_REQUESTS = json.JSONEncoder(default=_api_value, allow_nan=False, ensure_ascii=False, separators=(",", ":"))


def escape_surrogates(text: str) -> str:
    """Escapes lone surrogates, which UTF-8 cannot represent."""
    return text if text.isascii() else text.encode("utf-8", "backslashreplace").decode()


def to_json(value: object) -> str:
    """Encodes a payload or result. Tuples become lists, and keys become strings. Other types are rejected."""
    return escape_surrogates(_VALUES.encode(value))


def to_exact_json(value: object) -> str | None:
    """Like ``to_json``, but rejects keys that would become strings. Returns None for None."""
    text = to_json(value)
    _check_keys(value)
    return None if value is None else text


def _check_keys(value: object) -> None:
    if isinstance(value, dict):
        if keys := [key for key in value if not isinstance(key, str)]:
            raise TypeError(f"JSON would change the key {keys[0]!r} to a string.")
        value = list(value.values())
    if isinstance(value, list | tuple):
        for item in value:
            _check_keys(item)


def encode_request(body: object) -> bytes:
    """Encodes a request body, with times and durations in the API's format."""
    if isinstance(body, dict) and isinstance(payload := body.get("payload"), str) and len(payload) > _LONG_TEXT_CHARS:
        with contextlib.suppress(ValueError):  # Pydantic rejects lone surrogates.
            rest = encode_request({"payload": None} | body | {"payload": None})
            return b'{"payload":%b%b' % (pydantic_core.to_json(payload), rest.removeprefix(b'{"payload":null'))
    return _REQUESTS.encode(body).encode("utf-8", "backslashreplace")


def parse_response(data: bytes) -> Any:
    """Like ``json.loads``, but about three times as fast."""
    try:
        return pydantic_core.from_json(data, cache_strings="keys")
    except ValueError:  # Pydantic also rejects lone surrogates and deep nesting, which a payload can have.
        return json.loads(data)


def payload_fields(payload: object, content_type: str | None) -> Json:
    """Returns the job fields that carry a payload. Bytes, and text with another content type, are stored unchanged."""
    if payload is None:
        return {}
    if isinstance(payload, bytes):
        return {"payload_base64": base64.b64encode(payload).decode(), "content_type": BYTES_TYPE}
    if isinstance(payload, str) and content_type not in (None, JSON_TYPE):
        return {"payload": payload}
    return {"payload": to_json(payload), "content_type": JSON_TYPE}


def _is_json(content_type: str) -> bool:
    media_type = content_type.partition(";")[0]
    return media_type == JSON_TYPE or media_type.endswith("+json")


def check_readable_as_json(job_type: str, content_type: str) -> None:
    """Raises ValueError if a worker would pass a JSON payload to its handler as text."""
    if not _is_json(content_type):
        raise ValueError(
            f"The arguments of '{job_type}' are JSON, but its handler would receive them as one text or bytes value "
            f"with the content type '{content_type}'. Remove 'content_type', or submit a string or bytes by job type."
        )


def read_payload(job: Mapping[str, Any]) -> Any:
    if "codec_error" in job:
        raise ValueError(job["codec_error"])
    payload = read_bytes_field(job, "payload")
    content_type = job.get("content_type", "").partition(";")[0]
    if content_type == BYTES_TYPE and not isinstance(payload, bytes):
        # The API returns bytes that happen to be text as a string.
        return (payload or "").encode()
    try:
        return json.loads(payload) if isinstance(payload, str | bytes) and _is_json(content_type) else payload
    except (ValueError, RecursionError) as error:  # No other build can read it either.
        raise ClientFail(f"The payload is not valid JSON: {error}") from None


def read_result(job: Mapping[str, Any]) -> Any:
    """Returns a successful job's result. A result that is not JSON, such as a command's output, is text or bytes."""
    if job.get("deleted"):
        raise ResultError(f"Job '{job['id']}' succeeded, but was deleted together with its result.")
    if job.get("redacted"):
        raise ResultError(
            f"Job '{job['id']}' succeeded, but this API token may not read its result. "
            "Use the token that submitted the job, or a token with the operate role."
        )
    if "codec_error" in job:
        raise ResultError(f"Job '{job['id']}' succeeded. {job['codec_error']}")
    if job.get("result_truncated"):
        raise ResultError(
            f"Job '{job['id']}' succeeded, but its result was truncated. A result can have 256 KiB, so store larger "
            "data elsewhere, and return a reference to it. If it was only read together with too many others, read it "
            "by the job's ID."
        )
    result = read_bytes_field(job, "result")
    if isinstance(result, str) and result.startswith(UNSTORED_RESULT):
        raise ResultError(f"Job '{job['id']}' succeeded. {result}")
    return parse_if_json(result)


class _Conversion:
    """What converts the values of one annotation."""

    def __init__(self, annotation: Any) -> None:
        self.plain_types = _plain_types(annotation)
        self.adapter = None if annotation is Any else pydantic.TypeAdapter[Any](annotation)

    @functools.cached_property
    def convention(self) -> Convention:
        return Convention(self.adapter.core_schema if self.adapter else {"type": "any"})


def _conversion_of(annotation: Any) -> _Conversion:
    """Each step and signal needs one, and creating it costs more than the rest of a step."""
    try:
        hash(annotation)
    except TypeError:
        return _Conversion(annotation)

    # Unions are equal even if their members differ in order, which can change how a value is read.
    return _cached_conversion(annotation, "" if isinstance(annotation, type) else repr(annotation))


@functools.lru_cache(maxsize=1_024)
def _cached_conversion(annotation: Any, _spelling: str) -> _Conversion:
    return _Conversion(annotation)


class ValueCodec:
    """Converts the values of one annotation. Without an annotation, values must already be JSON."""

    def __init__(self, label: str, annotation: Any = Any) -> None:
        self._label = label
        try:
            self._conversion = _conversion_of(annotation)
        except pydantic.PydanticUserError as error:
            raise TypeError(f"{label} has the type {annotation}, which cannot be converted to JSON.") from error
        self._adapter, self._plain_types = self._conversion.adapter, self._conversion.plain_types

    def _is_plain(self, value: Any) -> bool:
        """Whether the value is its own JSON value, and needs no validation."""
        kind = type(value)
        return kind in self._plain_types and (kind is not float or math.isfinite(value))

    def dump(self, value: Any) -> Any:
        if self._adapter is None or self._is_plain(value):
            return value
        return self._dump(self._adapter, value)[1]

    def dump_argument(self, name: str, value: Any) -> Any:
        """Like ``dump``, but raises TypeError if ``load`` would reject the result, or return something else."""
        if self._adapter is None or self._is_plain(value):
            return value
        value, dumped = self._dump(self._adapter, value)
        received = self.load(dumped)
        if change := find_change(value, received, name):
            with contextlib.suppress(ValueError):  # A validator may have made the change, and then also without JSON.
                is_validated = _has_validator(self._adapter.core_schema)
                if is_validated and not find_change(
                    with_sorted_sets(self._adapter.validate_python(value)), received, name
                ):
                    return dumped
            raise TypeError(
                f"{self._label} does not survive JSON: {change}. Convert the value, or annotate its exact type. "
                "In a union, give each class a field with its own Literal value."
            )
        return dumped

    def _dump(self, adapter: pydantic.TypeAdapter[Any], value: Any) -> tuple[Any, Any]:
        """Returns the value with its sets in the order of the JSON value, and the JSON value."""
        try:
            value = with_sorted_sets(value)
            dumped = adapter.dump_python(value, mode="json", by_alias=True, round_trip=True, warnings="error")
            dumped = self._conversion.convention.write(dumped)
        except (ValueError, RecursionError) as error:
            raise TypeError(f"{self._label} does not match its annotation: {error}") from None
        if _SECRET_MASK in str(dumped) and _has_secret(adapter.dump_python(value)):
            raise TypeError(f"{self._label} has a secret, which would be stored as asterisks. Pass a reference to it.")
        return value, dumped

    def dump_exactly(self, value: Any) -> str | None:
        """Returns JSON text that ``load`` accepts, or None for None."""
        text = to_exact_json(self.dump(value))
        self.load(json.loads(text or "null"))
        return text

    def load(self, value: Any) -> Any:
        if self._adapter is None or self._is_plain(value):
            return value
        try:
            if isinstance(value, bytes):
                return self._adapter.validate_python(value)
            return self._adapter.validate_json(to_json(self._conversion.convention.read(value)))
        except pydantic.ValidationError as error:
            # A job's wait reason and its alert show only the first line.
            problems = (": ".join([*map(str, each["loc"]), each["msg"]]) for each in error.errors())
            raise TypeError(f"{self._label} does not match its annotation: {'; '.join(problems)}.") from None
        except (ValueError, RecursionError) as error:
            raise TypeError(f"{self._label} does not match its annotation: {error}") from None


def _plain_types(annotation: Any) -> frozenset[type]:
    """Returns the types of an annotation such as ``int`` or ``str | None``, and none for any other annotation."""
    is_union = typing.get_origin(annotation) in (typing.Union, types.UnionType)
    members = typing.get_args(annotation) if is_union else (annotation,)
    return frozenset(members if all(type(each) is type and each in SCALARS for each in members) else ())


def _has_validator(schema: object) -> bool:
    if isinstance(schema, dict):
        return "function" in schema or any(_has_validator(each) for key, each in schema.items() if key != "default")
    return isinstance(schema, list | tuple) and any(map(_has_validator, schema))


def _has_secret(value: object) -> bool:
    if isinstance(value, dict):
        return _has_secret(list(value.items()))
    if isinstance(value, list | tuple | set | frozenset):
        return any(map(_has_secret, value))
    return isinstance(value, pydantic.Secret | pydantic.SecretStr | pydantic.SecretBytes)


UNTYPED = ValueCodec("The value")


def encode_signal(value: object) -> str:
    """Returns JSON text. A dataclass or a model is converted like an argument of its type."""
    if value is None:
        raise ValueError("A signal's value cannot be None, which means a timeout. Omit the value, or pass False.")
    is_plain = type(value) in (dict, list, tuple, str, int, float, bool)
    return ValueCodec("The signal's value", Any if is_plain else type(value)).dump_exactly(value) or ""


def return_annotation(function: Callable[..., Any]) -> Any:
    """Returns ``Any`` if there is none. The annotations of the parameters need not be available at run time."""
    while isinstance(function := inspect.unwrap(function), functools.partial):
        function = function.func
    if not inspect.isroutine(function) or "return" not in getattr(function, "__annotations__", {}):
        return Any
    if type(annotation := function.__annotations__["return"]) is type:
        return annotation
    holder = types.SimpleNamespace(__annotations__={"return": annotation})
    try:
        return typing.get_type_hints(holder, getattr(function, "__globals__", {}), include_extras=True)["return"]
    except NameError as error:
        raise TypeError(f"Cannot read its return annotation: {error}. Import it at run time, or pass type=.") from None


class FunctionCodec:
    """Converts a function's arguments to and from a JSON object that has one property per argument."""

    def __init__(self, function: Callable[..., Any], name: str) -> None:
        if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
            raise TypeError(f"{name} is a generator ('yield'), so it would never run. Return a list.")
        self._function = function
        self._name = name
        self._signature = inspect.signature(function)
        self._keywords = ""
        for parameter in self._signature.parameters.values():
            if parameter.kind in (parameter.VAR_POSITIONAL, parameter.POSITIONAL_ONLY):
                raise TypeError(f"{name} takes '{parameter.name}' only by position, but job arguments must be named.")
            if parameter.kind is parameter.VAR_KEYWORD:
                self._keywords = parameter.name
        named = (each for each in self._signature.parameters.values() if each.kind is not each.VAR_KEYWORD)
        fields = (Field(each.name, is_required=each.default is each.empty) for each in named)
        self._properties = Properties(fields, is_open=bool(self._keywords))
        self._positional = [
            name for name, each in self._signature.parameters.items() if each.kind is each.POSITIONAL_OR_KEYWORD
        ]
        self._property_of = {field.name: name for field, name in self._properties.names.items()}
        self._parameter_of = {name: parameter for parameter, name in self._property_of.items()}
        self._required = {field.name for field in self._properties.fields if field.is_required}

    # Annotations are read at first use, because they may name classes that are defined after the function.
    @functools.cached_property
    def _annotations(self) -> dict[str, Any]:
        if not inspect.isroutine(self._function):
            return {}
        try:
            return typing.get_type_hints(self._function, include_extras=True)
        except NameError as error:
            raise TypeError(f"Cannot read the annotations of {self._name}: {error}. Import it at run time.") from None

    @functools.cached_property
    def _parameters(self) -> dict[str, ValueCodec]:
        return {
            name: ValueCodec(f"The argument '{name}' of {self._name}", self._annotations.get(name, Any))
            for name in self._signature.parameters
        }

    @functools.cached_property
    def result(self) -> ValueCodec:
        return ValueCodec(f"The result of {self._name}", self._annotations.get("return", Any))

    @property
    def defaults(self) -> Json:
        return {
            name: each.default for name, each in self._signature.parameters.items() if each.default is not each.empty
        }

    def check_argument_names(self, names: Iterable[str]) -> None:
        """Raises TypeError for a name that the function does not take."""
        self._signature.bind_partial(**dict.fromkeys(names))

    def dump_arguments(self, args: tuple[Any, ...], kwargs: Mapping[str, Any]) -> Json:
        """Raises TypeError unless the function would receive these arguments."""
        arguments = dict(zip(self._positional, args, strict=False), **kwargs)
        if len(arguments) == len(args) + len(kwargs) and self._required <= arguments.keys() <= self._property_of.keys():
            # Most calls have only named parameters, and need neither binding nor matching.
            codecs = self._parameters
            return {
                stored: codecs[name].dump_argument(name, arguments[name])
                for name, stored in self._property_of.items()
                if name in arguments
            }
        arguments = self._signature.bind(*args, **kwargs).arguments
        arguments.update(arguments.pop(self._keywords, {}))
        matches, names = self._properties.match(arguments, is_writing=True), self._properties.names
        if self._keywords and (loss := self._properties.find_data_loss(matches, is_writing=True)):
            raise TypeError(f"The arguments of {self._name} cannot be stored. {loss}")
        return {
            names[field] if field else key: self._codec_of(key).dump_argument(key, arguments[key])
            for key, field in matches.items()
        }

    def load_arguments(self, payload: Any) -> Json:
        """Raises ``UnreadablePayload`` if the payload does not fit. One that is not an object is the first argument."""
        values = self._match(payload)
        codecs = {name: self._codec_of(name) for name in values}
        try:
            return {name: codecs[name].load(value) for name, value in values.items()}
        except TypeError as error:
            raise UnreadablePayload(str(error)) from None

    def _match(self, payload: Any) -> Json:
        """Returns the payload's values by parameter."""
        if isinstance(payload, dict) and payload.keys() <= self._parameter_of.keys():
            values = {self._parameter_of[key]: value for key, value in payload.items()}
            if self._required <= values.keys():
                return values
        properties = self._properties
        if not isinstance(payload, dict):
            if payload is not None and not properties.fields:
                raise UnreadablePayload(f"{self._name} has no parameter for a payload that is not an object.")
            payload = {} if payload is None else {properties.names[properties.fields[0]]: payload}
        matches = properties.match(payload, is_writing=False)
        if loss := properties.find_data_loss(matches, is_writing=False):
            raise UnreadablePayload(loss)
        if missing := [properties.names[field] for field in properties.missing(matches) if field.is_required]:
            raise UnreadablePayload(f"It is missing '{missing[0]}'. Send it, or give the parameter a default.")
        return {field.name if field else key: payload[key] for key, field in matches.items() if field or self._keywords}

    def call(self, payload: Any) -> Any:
        return self._function(**self.load_arguments(payload))

    def _codec_of(self, name: str) -> ValueCodec:
        return self._parameters.get(name) or self._parameters.get(self._keywords, UNTYPED)


def typed_result(job: Mapping[str, Any], codec: ValueCodec) -> Any:
    try:
        return codec.load(read_result(job))
    except TypeError as error:
        raise ResultError(f"Job '{job['id']}' succeeded. {error}") from None
