"""The default names and formats that let other languages submit Python's jobs, and payloads that no longer fit."""

import enum
import json
from collections import deque
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from typing import Annotated, Any, Literal, NamedTuple

import pydantic
import pytest
from pydantic.alias_generators import to_pascal
from typing_extensions import TypedDict

from schedclient import AsyncSched, Fail, JobState, Sched, UnreadablePayload
from schedclient._codec import JSON_TYPE, FunctionCodec, ValueCodec, read_payload

from .support import eventually


@dataclass
class Box:
    top_left: int
    line_width: int = 1


class Style(TypedDict):
    font_size: int


class Page(pydantic.BaseModel):
    crop_box: Box
    text_style: Style
    word_counts: dict[str, int]
    external_id: str = pydantic.Field(alias="external_id")


class Pascal(pydantic.BaseModel, alias_generator=to_pascal):
    crop_box: Box


class Tree(pydantic.BaseModel):
    child_nodes: list["Tree"]


class Cat(pydantic.BaseModel):
    pet_kind: Literal["cat"]
    its_home: Box


class Dog(pydantic.BaseModel):
    pet_kind: Literal["dog"]
    its_home: dict[str, int]


class Pair(NamedTuple):
    first_box: Box
    counts: dict[str, int]


@dataclass
class Awkward:
    line_1: int
    line1: int
    address_2_b: int
    from_: int
    _private_id: int
    user_ID: int
    derived_value: int = field(init=False, default=0)


class Urgency(enum.Enum):
    VERY_HIGH = "urgent"


BOX, BOX_JSON = Box(1, 2), {"topLeft": 1, "lineWidth": 2}
SNAKE = {"top_left": 1}

VALUES: list[tuple[Any, Any, Any]] = [
    (
        Page,
        Page(crop_box=BOX, text_style={"font_size": 9}, word_counts=SNAKE, external_id="a"),
        {"cropBox": BOX_JSON, "textStyle": {"fontSize": 9}, "wordCounts": SNAKE, "external_id": "a"},
    ),
    (Pascal, Pascal.model_validate({"CropBox": BOX}), {"CropBox": {"TopLeft": 1, "LineWidth": 2}}),
    (Tree, Tree(child_nodes=[Tree(child_nodes=[])]), {"childNodes": [{"childNodes": []}]}),
    (Mapping[str, Sequence[Box | None]], {"a_b": [BOX, None]}, {"a_b": [BOX_JSON, None]}),
    (tuple[dict[str, int], Box], (SNAKE, BOX), [SNAKE, BOX_JSON]),
    (tuple[Box, ...], (BOX, BOX), [BOX_JSON, BOX_JSON]),
    (deque[Box], deque([BOX]), [BOX_JSON]),
    (Pair, Pair(BOX, SNAKE), [BOX_JSON, SNAKE]),
    (pydantic.RootModel[list[Box]], pydantic.RootModel[list[Box]]([BOX]), [BOX_JSON]),
    (Cat | Dog, Dog(pet_kind="dog", its_home=SNAKE), {"petKind": "dog", "itsHome": SNAKE}),
    (
        Annotated[Dog | Cat, pydantic.Discriminator("pet_kind")],
        Cat(pet_kind="cat", its_home=BOX),
        {"petKind": "cat", "itsHome": BOX_JSON},
    ),
    (list[Style] | list[Box], [BOX], [BOX_JSON]),
    (dict[str, str] | Box, BOX, BOX_JSON),
    (Box | dict[str, int], {"other_key": 1}, {"other_key": 1}),
    (dict[str, Any], {"a_b": SNAKE}, {"a_b": SNAKE}),
    (
        Awkward,
        Awkward(1, 2, 3, 4, 5, 6),
        {"line_1": 1, "line1": 2, "address2B": 3, "from": 4, "_privateId": 5, "userID": 6, "derivedValue": 0},
    ),
    (timedelta, timedelta(days=400, minutes=3, microseconds=5), "400.00:03:00.000005"),
    (list[timedelta], [timedelta(0), -timedelta(hours=25, seconds=0.5)], ["00:00:00", "-1.01:00:00.500000"]),
    (Urgency, Urgency.VERY_HIGH, "urgent"),
    (Urgency | str, "VeryHigh", "VeryHigh"),
    (int, 2**63 - 1, 2**63 - 1),
]


@pytest.mark.parametrize(("annotation", "value", "stored"), VALUES)
def test_fields_are_camel_case_but_aliases_and_keys_are_unchanged(annotation: Any, value: Any, stored: Any) -> None:
    codec = ValueCodec("The value", annotation)

    assert codec.dump(value) == stored
    assert codec.load(stored) == value


@pytest.mark.parametrize(
    ("annotation", "stored", "value"),
    [
        (Box, {"top_left": 1, "line_width": 2}, BOX),
        (Box, {"TopLeft": 1, "linewidth": 2}, BOX),
        (list[Box], [BOX_JSON | {"addedLater": 3}], [BOX]),
        (Box, {"topLeft": 1}, Box(1)),
        (Urgency, "VeryHigh", Urgency.VERY_HIGH),
        (timedelta, "1.02:03:04.5000000", timedelta(days=1, hours=2, minutes=3, seconds=4.5)),
        (timedelta, "PT90S", timedelta(seconds=90)),
        (datetime, "2031-07-01T08:00:00.1234567+00:00", datetime(2031, 7, 1, 8, 0, 0, 123456, UTC)),
        (int, "9223372036854775807", 2**63 - 1),
    ],
)
def test_the_spellings_of_other_clients_are_read(annotation: Any, stored: Any, value: Any) -> None:
    assert ValueCodec("The value", annotation).load(stored) == value


@pytest.mark.parametrize(
    ("function_name", "job_type"),
    [
        ("ocr_page", "ocr-page"),
        ("_sync_s3_", "sync-s3"),
        ("step_2_done", "step2-done"),
        ("sendSMSCode", "send-sms-code"),
    ],
)
def test_the_default_job_type_is_in_kebab_case(function_name: str, job_type: str) -> None:
    def function() -> None:
        pass

    function.__name__ = function_name

    assert Sched().job(function).type == job_type
    assert Sched().job(function_name)(function).type == function_name


def test_a_function_name_in_place_of_its_job_type_is_rejected() -> None:
    sched = Sched()

    @sched.job
    def ocr_page() -> None:
        pass

    with pytest.raises(ValueError, match="ocr-page"):
        sched.prepare("ocr_page")


def crop(page_number: int, crop_box: Box | None = None) -> None:
    pass


def tag(page_number: int = 1, **extra_tags: int) -> None:
    pass


def test_arguments_are_camel_case_but_extra_keywords_are_unchanged() -> None:
    assert json.loads(Sched().job(crop).prepare(7, BOX)._payload["payload"]) == {"pageNumber": 7, "cropBox": BOX_JSON}
    codec = FunctionCodec(tag, "tag")

    assert codec.dump_arguments((7,), {"a_b": 1, "cD": 2}) == {"pageNumber": 7, "a_b": 1, "cD": 2}
    assert codec.load_arguments({"a_b": 1, "cD": 2}) == {"a_b": 1, "cD": 2}
    with pytest.raises(TypeError, match="pageNumber"):
        codec.dump_arguments((), {"pageNumber": 7})


@pytest.mark.parametrize("name", ["pageNumber", "page_number", "PageNumber"])
def test_an_added_property_is_ignored(name: str) -> None:
    payload = {name: 7, "cropBox": BOX_JSON | {"color": "red"}, "language": "de"}

    assert FunctionCodec(crop, "crop").load_arguments(payload) == {"page_number": 7, "crop_box": BOX}


@pytest.mark.parametrize(
    ("payload", "mentioned"),
    [
        (None, "pageNumber"),
        ({"cropBox": None}, "pageNumber"),
        ({"pageNumber": "seven"}, "page_number"),
        ({"pageNumber": None}, "page_number"),
        ({"pageNumber": 7, "page_number": 8}, "page_number"),
        ({"pageNumber": 7, "corpBox": BOX_JSON}, "corpBox"),
        ({"pageNumber": 7, "cropBox": {"topLeft": 1, "thickness": 2}}, "thickness"),
        ({"pageNumber": 7, "cropBox": {}}, "top_left"),
    ],
)
def test_a_payload_that_does_not_fit_is_unreadable(payload: Any, mentioned: str) -> None:
    with pytest.raises(UnreadablePayload, match=rf"^.*{mentioned}.*$"):
        FunctionCodec(crop, "crop").load_arguments(payload)


async def test_a_job_whose_payload_does_not_fit_waits_for_a_build_that_reads_it(url: str, name: str) -> None:
    old, new = AsyncSched(url), AsyncSched(url)

    @old.job("page", queue=name)
    def old_page(number: int = 1) -> int:
        return number

    @new.job("page", queue=name)
    def new_page(page_number: int) -> int:
        return page_number

    handle = await new_page.submit(7)
    async with old.worker():
        # The old build leases the job again after each snooze.
        job = await eventually(handle.get, lambda job: (job.error and job.state is JobState.SCHEDULED) or job.finished)
    assert (job.state, job.attempts) == (JobState.SCHEDULED, 0)
    assert "pageNumber" in job.raw["wait_reason"]

    await handle.reschedule()
    async with new.worker():
        assert await handle.result() == 7


def test_a_model_can_handle_old_properties_itself() -> None:
    class Migrated(pydantic.BaseModel):
        line_width: int = 1

        @pydantic.model_validator(mode="before")
        @classmethod
        def rename(cls, data: dict[str, int]) -> dict[str, int]:
            return {"line_width": data["thickness"]}

    class Aliased(pydantic.BaseModel):
        line_width: int = pydantic.Field(1, validation_alias=pydantic.AliasChoices("width", "thickness"))

    class Open(pydantic.BaseModel, extra="allow"):
        line_width: int = 1

    assert ValueCodec("", Migrated).load({"thickness": 2}).line_width == 2
    assert ValueCodec("", Aliased).load({"thickness": 2}).line_width == 2
    assert ValueCodec("", Aliased).load({"lineWidth": 2}).line_width == 2
    assert ValueCodec("", Open).load({"other_key": 2}).model_extra == {"other_key": 2}


class Before(pydantic.BaseModel):
    box: Box

    @pydantic.field_validator("box", mode="before")
    @classmethod
    def keep(cls, value: Any) -> Any:
        return value


class Line(pydantic.BaseModel):
    line_width: int = 1


class WithInit(Line):
    def __init__(self, **fields: Any) -> None:
        super().__init__(**fields)


class WithPaths(Line):
    x: int = pydantic.Field(0, validation_alias=pydantic.AliasPath("at", "point", 0))
    y: int = pydantic.Field(0, validation_alias=pydantic.AliasPath("at", "point", 1))


class Wrapped(Line):
    inner: Line | None = None

    @pydantic.model_validator(mode="wrap")
    @classmethod
    def keep(cls, value: Any, validate: Any) -> Any:
        return validate(value)


RENAMED = {"thickness": 2}


@pytest.mark.parametrize(
    ("annotation", "stored"),
    [
        (Before, {"box": {"topLeft": 1} | RENAMED}),
        (Annotated[Line, pydantic.BeforeValidator(lambda value: value)], RENAMED),
        (Annotated[Line, pydantic.WrapValidator(lambda value, validate: validate(value))], RENAMED),
        (Annotated[Style, pydantic.BeforeValidator(lambda value: {"font_size": 1} | value)], RENAMED),
        (WithInit, RENAMED),
        (WithPaths, {"at": {"point": [1, 2]}} | RENAMED),
        (Wrapped, {"inner": RENAMED}),
    ],
)
def test_unrelated_customization_does_not_hide_a_renamed_property(annotation: Any, stored: Any) -> None:
    with pytest.raises(TypeError, match="thickness"):
        ValueCodec("", annotation).load(stored)


def test_a_wrap_validator_of_the_model_receives_unknown_properties() -> None:
    assert ValueCodec("", Wrapped).load(RENAMED) == Wrapped()


def test_a_field_with_an_alias_path_is_read_from_its_path_or_its_name() -> None:
    codec = ValueCodec("", WithPaths)
    value = codec.load({"at": {"point": [1, 2]}})

    assert (value.x, value.y) == (1, 2)
    assert codec.load({"at": {"point": [1, 2]}, "lineWidth": 1, "addedLater": 3}) == value
    assert codec.load(codec.dump(value)) == value


def test_a_payload_that_is_not_json_fails_permanently() -> None:
    with pytest.raises(Fail):
        read_payload({"payload": "{", "content_type": JSON_TYPE})
