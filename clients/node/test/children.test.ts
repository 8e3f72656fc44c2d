// The client's part of children. See docs/reference/state-machine.md#children.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { ChildFailed, type ChildOptions, Fail, type SchedError } from "schedclient";
import { connect, eventually, FAST_RETRY, ignore, type Json, observe, PACKAGE, runJob, work } from "./support.js";

const range = (count: number) => [...Array(count).keys()];
const indexOf = (child: Json): number => child.child_of.index ?? 0;

/** Runs a parent until it is suspended, and returns the indexes of its children. */
async function submitGroup(t: TestContext, { sched, list }: Awaited<ReturnType<typeof observe>>, payloads: unknown[]) {
  const child = sched.job<unknown>("t");
  const parent = sched.job("parent", FAST_RETRY, (_, job) => job.runChildren("g", child, payloads, { delay: "1h" }));
  const handle = await parent.submit();
  work(t, sched);
  const { error, attempts } = await eventually(() =>
    handle.get().then((job) => ((job.suspended || job.error) && job) || undefined),
  );
  assert.deepEqual([error, attempts], [undefined, 0]);
  return (await list(`parent=${handle.id}`)).map(indexOf).sort((a, b) => a - b);
}

describe("children", { concurrency: 6 }, () => {
  for (const count of [0, 3, 300]) {
    it(`${count} children return their results in order, without a slot or an attempt`, async (t) => {
      const { sched } = await connect();
      let runs = 0;
      const ocr = sched.job("ocr", {}, (page: number) => ++runs && 2 * page);
      const parent = sched.job("parent", {}, (_, job) => job.runChildren("a b/&é", ocr, range(count).values()));
      work(t, sched, { slots: count < 10 ? 1 : 20 });

      const handle = await parent.submit();

      assert.equal((await handle.result()).join(), `${range(count).map((page) => 2 * page)}`);
      assert.deepEqual([runs, (await handle.get()).attempts], [count, 1]);
    });
  }

  it("children of a definition without a handler have children", async (t) => {
    const { sched } = await connect();
    const remote = sched.job<number, number>("tree");
    const tree = sched.job("tree", { queue: "trees" }, async (depth: number, job) => {
      const sizes = await job.runChildren("below", remote, depth > 0 ? [depth - 1, depth - 1] : []);
      return sizes.reduce((sum, size) => sum + size, 1);
    });
    work(t, sched, { slots: 1 });

    assert.equal(await (await tree.submit(2)).result(), 7);
  });

  it("a child inherits what neither it nor its definition sets", async (t) => {
    const { sched, read } = await connect();
    const plain = sched.job<number>("report");
    const routed = sched.job<number>("report", { queue: "default", priority: 5 });
    const own = { queue: "own", key: "own", headers: { own: "2" } };
    const reported: unknown[] = [];
    sched.job("report", {}, async (_, { id, queue, key, headers }) => {
      reported.push([queue, key, (await read(`jobs/${id}`)).priority, headers.user, headers.own]);
    });
    const options = { queue: "parents", key: "tenant", priority: 1, headers: { user: "1" } };
    const parent = sched.job("parent", options, async (_, job) => {
      await job.runChildren("plain", plain, [0]);
      await job.runChildren("routed", routed, [0]);
      await job.runChildren("own", plain, [0], () => own);
    });
    const handle = await parent.submit();
    sched.onSubmit((job) => ({ ...job, key: "middleware" }));
    work(t, sched, { queues: ["parents", "default", "own"] });

    await handle.result();

    assert.deepEqual(reported, [
      ["parents", "tenant", 1, "1", undefined],
      ["default", "tenant", 5, "1", undefined],
      ["own", "own", 1, "1", "2"],
    ]);
  });

  it("invalid arguments are rejected before a request", async (t) => {
    const { sched, calls } = await observe(t);
    const child = sched.job("child");
    const wrong: [Json, Json, Json?][] = [
      ["child", []],
      [child, "ab"],
      [child, {}],
      [child, [Number.NaN]],
    ];
    wrong.push([child, [1], { id: "a" }], [child, [1], () => ({ batch: "b" })], [child, [1], { uniqueKey: "k" }]);

    const { state, error } = await runJob(t, sched, async (job) => {
      for (const each of wrong) await assert.rejects(job.runChildren("g", ...each), TypeError);
    });

    assert.deepEqual([state, error, calls], ["SUCCEEDED", undefined, []]);
  });

  it("the hash covers each type and payload", async (t) => {
    const context = await observe(t);

    await submitGroup(t, context, ["é", Buffer.of(255), undefined]);

    const parts = '\0\0\0\x01t\0\0\0\x04"\xc3\xa9"\0\0\0\x01t\0\0\0\x01\xff\0\0\0\x01t\0\0\0\0';
    const hash = createHash("sha256").update(parts, "latin1").digest("base64");
    const sent = context.calls.map((call) => `${call.hash_base64} ${call.jobs.length}`);
    assert.deepEqual(sent, [`${hash} 0`, `${hash} 3`]);
  });

  for (const { count, size, pages } of [
    { count: 1_001, size: 1, pages: [1_000, 1] },
    { count: 12, size: 50_000, pages: [10, 2] },
  ]) {
    it(`${count} children of ${size} bytes are validated and then sent in pages`, async (t) => {
      const context = await observe(t);

      assert.deepEqual(await submitGroup(t, context, Array(count).fill("x".repeat(size))), range(count));

      const sent = context.calls.slice(1).map((call) => [call.validate_only ?? false, call.jobs.length]);
      assert.deepEqual(sent, [...pages.map((page) => [true, page]), ...pages.map((page) => [false, page])]);
      assert.ok(context.calls[3].quota_bytes > count * size);
    });
  }

  it("a page that a proxy rejects is halved", async (t) => {
    const context = await observe(t, ({ body, response, pass }) =>
      JSON.stringify(body).length > 3_000 ? response.writeHead(413).end("<html>") : pass(),
    );

    assert.deepEqual(await submitGroup(t, context, Array(9).fill("x".repeat(1_000))), range(9));
  });

  it("each child is created once although every response is lost once", async (t) => {
    const seen = new Set<string>();
    const context = await observe(t, async ({ path, body, response, upstream, pass }) => {
      if (!path.endsWith("/children") || seen.has(JSON.stringify(body))) return pass();
      seen.add(JSON.stringify(body));
      (await upstream()).resume();
      response.destroy();
    });

    assert.deepEqual(await submitGroup(t, context, Array(12).fill("x".repeat(50_000))), range(12));
  });

  it("the next attempt continues with a rejected child", async (t) => {
    const { sched } = await connect();
    const holder = await sched.job("holder").submit(undefined, { uniqueKey: "1", delay: "1h" });
    const [ran, reasons]: [number[], string[]] = [[], []];
    const child = sched.job("child", {}, (number: number) => ran.push(number));

    const { state } = await runJob(t, sched, (job) =>
      job
        .runChildren("g", child, range(3), (number) => ({ uniqueKey: `${number}` }))
        .catch(async (error: SchedError) => {
          if (error.name === "SchedError") await holder.cancel().then(() => reasons.push(error.reason));
          throw error;
        }),
    );

    assert.deepEqual([state, reasons, ran.sort()], ["SUCCEEDED", ["UNIQUE_CONFLICT"], [0, 1, 2]]);
  });

  const mistakes: Record<string, () => [number[], ChildOptions?]> = {
    INVALID_FIELD: () => [[1], { priority: 99 }],
    DEPENDENCY_CYCLE: () => [[1], { after: ["j"] }],
    "10000": () => [range(10_001)],
    "256 KiB": () => [[300_000]],
    "'g' had thrown": () => [[1], { uniqueKey: "held" }],
  };
  for (const [mentioned, mistake] of Object.entries(mistakes)) {
    it(`a mistake fails the job permanently even if it is caught: ${mentioned}`, async (t) => {
      const { sched } = await connect();
      await sched.job("holder").submit(undefined, { uniqueKey: "held", delay: "1h" });
      const child = sched.job("child", {}, (size: number) => "x".repeat(size));

      const { state, attempts, steps, error } = await runJob(t, sched, async (job) => {
        const [sizes, options = {}] = mistake();
        await job.runChildren("g", child, sizes, () => options).catch(ignore);
        await job.step("later", ignore).catch(ignore);
      });

      assert.deepEqual([state, attempts, steps], ["DEAD", 1, []]);
      assert.ok(error?.includes(mentioned), error);
    });
  }

  it("a changed constant or an added property does not stop a parent", async (t) => {
    const { sched } = await connect();
    const child = sched.job("child", {}, ({ page }: { page: number }) => page);
    const builds = [{ locale: "en" }, { locale: "de", added: true }];

    const { state, attempts } = await runJob(t, sched, async (job) => {
      const extra = builds.shift();
      const pages = [1, 2].map((page) => ({ page, ...extra }));
      assert.deepEqual(await job.runChildren("g", child, pages), [1, 2]);
    });

    assert.deepEqual([state, attempts], ["SUCCEEDED", 1]);
  });

  it("a parent with another order waits until a build passes the same order", async (t) => {
    const { sched, read } = await connect();
    const ran: unknown[] = [];
    const child = sched.job("child", {}, (page: number) => ran.push(page));
    const builds = [range(2), range(2).reverse(), range(2)];

    const { state, attempts } = await runJob(t, sched, (job) =>
      job.runChildren("g", child, builds.shift() ?? []).catch(() => ran.push("refund")),
    );

    assert.deepEqual([state, attempts, ran.sort()], ["SUCCEEDED", 1, [0, 1]]);
    assert.match((await read("jobs/j")).history[0].error, /CHILDREN_CHANGED/);
  });

  it("fingerprints equal those of the other clients", async () => {
    const { fingerprintOf } = await import(join(PACKAGE, "dist/worker/group-identity.js"));
    const vectors = JSON.parse(readFileSync(join(PACKAGE, "../../tests/conformance/group-fingerprints.json"), "utf8"));

    for (const { children, fingerprint } of vectors.flatMap(({ before, after }: Json) => [before, after])) {
      const pairs = children.map((each: string) => [each.split(" ")[0], Buffer.from(each.replace(/^\w+ /, ""))]);
      assert.equal(fingerprintOf(pairs).toString("hex"), fingerprint, `${children}`);
    }
  });

  it("failed children can be caught, or read as outcomes", async (t) => {
    const { sched } = await connect();
    const child = sched.job("child", {}, (number: number) => number === 0 || Promise.reject(new Fail(`no ${number}`)));

    const { state, error } = await runJob(t, sched, async (job) => {
      const caught = await job.runChildren("caught", child, range(13)).catch((error) => error);
      assert.ok(caught instanceof ChildFailed);
      assert.deepEqual([caught.group, caught.count, caught.failedCount], ["caught", 13, 12]);
      const failures = caught.failures.map(({ index, status, error }) => `${index} ${status} ${error}`);
      assert.equal(failures.join(), `${range(10).map((number) => `${number + 1} FAILED no ${number + 1}`)}`);
      assert.ok(caught.failures.every(({ id }) => caught.message.includes(id)));

      const [good, bad] = await job.runChildrenWithOutcomes("read", child, range(2));
      assert.deepEqual([good?.succeeded, good?.result(), bad?.succeeded], [true, true, false]);
      assert.throws(() => bad?.result(), ChildFailed);
      const { childOf } = await sched.get(bad?.id ?? "");
      assert.deepEqual(childOf, { parent: "j", group: "read", index: 1 });
    });

    assert.deepEqual([state, error], ["SUCCEEDED", undefined]);
  });

  const exits: Record<string, (error: Error) => Error> = {
    itself: (error) => error,
    cause: (cause) => new Error("Wrapped.", { cause }),
    own: (error) => new Fail(error.message),
    aggregate: (error) => new AggregateError([new Error("Other."), error]),
  };
  for (const [kind, exit] of Object.entries(exits)) {
    it(`an uncaught failure makes the parent dead, and its requeue runs the dead children: ${kind}`, async (t) => {
      const { sched, list } = await connect();
      const ran: number[] = [];
      const child = sched.job("child", {}, (number: number) => {
        if (ran.push(number) <= 2 && number === 1) throw new Fail("no");
      });

      const job = await runJob(t, sched, (job) =>
        job.runChildren("g", child, range(2)).catch((error) => Promise.reject(exit(error))),
      );

      const [{ id }] = await list("parent=j&states=DEAD");
      const failures = [{ id, index: 1, state: "DEAD", error: "no" }];
      const group = { name: "g", count: 2, counts: { DEAD: 1, SUCCEEDED: 1 }, finished: true, failures };
      assert.deepEqual([job.state, job.attempts, job.hasChildren], ["DEAD", 1, true]);
      assert.deepEqual(job.children, [{ ...group, waitReason: undefined, uncaught: true }]);
      assert.ok(job.error?.includes(id), job.error);
      await sched.call("POST", "/v1/jobs:requeue", { ids: ["j"] });
      assert.deepEqual([(await sched.wait("j")).state, ran.sort()], ["SUCCEEDED", [0, 1, 1]]);
    });
  }

  it("a requeue does not reopen a group once a step has begun to compensate", async (t) => {
    const { sched } = await connect();
    const ran: string[] = [];
    const failing = (name: string) => () => ran.push(name) && Promise.reject(new Fail("no"));
    const ship = sched.job("ship", {}, failing("ship"));

    await runJob(t, sched, async (job) => {
      await job.step("charge", ignore);
      await job.runChildren("ship", ship, [undefined]).catch(() => job.step("refund", failing("refund")));
    });
    await sched.requeue("j");
    await sched.wait("j");

    assert.deepEqual(ran, ["ship", "refund", "refund"]);
  });

  it("another error during the handling of a failure is retried", async (t) => {
    const { sched } = await connect();
    const child = sched.job("child", {}, () => Promise.reject(new Fail("no")));

    const { state, attempts } = await runJob(t, sched, (job) =>
      job.runChildren("g", child, [undefined]).catch(() => assert.fail("Not now.")),
    );

    assert.deepEqual([state, attempts], ["DEAD", 2]);
  });
});
