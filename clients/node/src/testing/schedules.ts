// The schedules that the test mode has recorded. None of them fires.
import { NOT_FOUND, SchedError } from "../errors.js";
import type { Transport } from "../transport.js";
import type { WireJobSpec, WireSchedule } from "../wire.js";
import { RecordedJob, type SubmittedJob } from "./jobs.js";
import { checkLimits } from "./rules.js";

/** A schedule as the cluster would have stored it. Its times are not validated. */
export interface SubmittedSchedule<Payload = unknown, Result = unknown> {
  readonly name: string;
  readonly cron: readonly string[];
  readonly timeZone: string;
  readonly paused: boolean;
  /** A new run, which `SchedTest.run` accepts. */
  readonly job: SubmittedJob<Payload, Result>;
  /** All fields, as in docs/reference/openapi.json. */
  readonly raw: Readonly<Record<string, unknown>>;
}

/** A body, or the query of a GET. Each route has only some of the fields. */
export interface ScheduleRequest {
  schedules: WireSchedule[];
  names: [string];
  key?: string;
  name_prefix?: string;
  operation_id: string;
  payload?: string;
  payload_base64?: string;
  validate_only?: boolean;
}

export class RecordedSchedule implements SubmittedSchedule {
  readonly name: string;
  readonly cron: readonly string[];
  readonly timeZone: string;
  readonly #transport: Transport;

  constructor(
    transport: Transport,
    readonly raw: WireSchedule,
    public paused: boolean,
  ) {
    this.name = raw.name;
    this.cron = raw.cron ?? [];
    this.timeZone = raw.time_zone ?? "UTC";
    this.#transport = transport;
  }

  get job(): RecordedJob {
    return this.newRun({});
  }

  newRun(overrides: Partial<WireJobSpec>): RecordedJob {
    const run = new RecordedJob(this.#transport, { ...this.raw.job, ...overrides });
    run.schedule = { name: this.name, timeZone: this.timeZone };
    return run;
  }

  describe(): WireSchedule {
    return { ...this.raw, state: this.paused ? "PAUSED" : "ACTIVE" };
  }
}

/** Answers the requests for schedules that need no calendar. */
export class ScheduleRecorder {
  readonly all = new Map<string, RecordedSchedule>();
  readonly #submit: (run: RecordedJob) => object;

  constructor(submit: (run: RecordedJob) => object) {
    this.#submit = submit;
  }

  /** Returns undefined for any other request. */
  answer(transport: Transport, method: string, route: string, request: ScheduleRequest): object | undefined {
    const [, encoded = "", verb = ""] = /^\/v1\/schedules(?:\/([^/:]+))?(.*)/.exec(route) ?? [];
    const name = decodeURIComponent(encoded);
    switch (`${method} ${name && "NAME"}${verb}`) {
      case "POST ":
        return request.validate_only
          ? undefined
          : { results: request.schedules.map((each) => this.#put(transport, each)) };
      case "GET ":
        return { schedules: [...this.all.values()].map((each) => each.describe()).filter(filterOf(request)) };
      case "GET NAME":
        return this.#get(name).describe();
      case "POST :pause":
      case "POST :resume":
        this.#get(request.names[0]).paused = verb === ":pause";
        return { results: [{ changed: {} }] };
      case "POST :delete":
        return { results: [{ changed: { existed: this.all.delete(request.names[0]) } }] };
      case "POST NAME:trigger": {
        const { operation_id: operation, payload, payload_base64 } = request;
        const own = (payload ?? payload_base64) === undefined ? {} : ({ payload, payload_base64 } as object);
        return this.#submit(this.#get(name).newRun({ id: `${name}/trigger-${operation}`, ...own }));
      }
      default:
        return undefined;
    }
  }

  #put(transport: Transport, spec: WireSchedule): object {
    checkLimits(spec.job);
    const paused = (spec.paused as boolean | undefined) ?? this.all.get(spec.name)?.paused ?? false;
    this.all.set(spec.name, new RecordedSchedule(transport, spec, paused));
    return { changed: { name: spec.name } };
  }

  #get(name: string): RecordedSchedule {
    const schedule = this.all.get(name);
    if (schedule) return schedule;
    const message = `This test has not put the schedule '${name}'. The test mode does not apply declarations.`;
    throw new SchedError({ code: NOT_FOUND, reason: "SCHEDULE_NOT_FOUND", message });
  }
}

/** Formats a time with the UTC offset of a time zone, as the cluster does for a run's fire time. */
export function toLocalTime(time: Date, timeZone: string): string {
  const zone = new Intl.DateTimeFormat("en", { timeZone, timeZoneName: "longOffset" }).format(time);
  const [offset = "+00:00", sign = "+", hours = 0, minutes = 0] = /([+-])(\d\d):(\d\d)/.exec(zone) ?? [];
  const shiftMs = Number(`${sign}1`) * (Number(hours) * 60 + Number(minutes)) * 60_000;
  return new Date(time.getTime() + shiftMs).toISOString().replace(/(\.000)?Z/, offset);
}

function filterOf(query: ScheduleRequest): (schedule: WireSchedule) => boolean {
  const labels = Object.entries(query).filter(([name]) => name.startsWith("labels."));
  return ({ name, job, labels: own = {} }) =>
    name.startsWith(query.name_prefix ?? "") &&
    (query.key ?? job.key) === job.key &&
    labels.every(([label, value]) => own[label.slice("labels.".length)] === value);
}
