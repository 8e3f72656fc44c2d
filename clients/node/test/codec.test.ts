// The payload codec, and the recipes of its guide.
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { AesGcmCodec, type AesGcmOptions, CodecError, Fail, ResultError, Sched } from "schedclient";
import { connect, eventually, FAST_RETRY, type Json, observe, PACKAGE, work } from "./support.js";

const [OLD, NEW, FINGERPRINT] = [randomBytes(32), randomBytes(32), randomBytes(32)];
const SECRET = "anna@secret.example";

function aes(keys: AesGcmOptions["keys"] = { old: OLD }): AesGcmCodec {
  return new AesGcmCodec({ keys, currentKeyId: Object.keys(keys).at(-1) ?? "", fingerprintKey: FINGERPRINT });
}

async function recipe(name: string): Promise<Json> {
  const page = readFileSync(join(PACKAGE, "../../docs/develop/encryption.md"), "utf8");
  const path = join(PACKAGE, "build", `${name}.mjs`);
  writeFileSync(path, page.split(/```(?:js)?\n/).find((block) => block.includes(`export function ${name}`)) ?? "");
  return (await import(path))[name];
}

describe("codec", { concurrency: 6 }, () => {
  it("reads the shared test vectors", async () => {
    const vectors = JSON.parse(readFileSync(join(PACKAGE, "../../tests/conformance/aes-gcm.json"), "utf8"));
    const codec = new AesGcmCodec({ ...vectors, currentKeyId: "2026" });

    for (const { key, scope, value, encoded } of vectors.values) {
      const [fingerprint, data] = encoded.split(":").slice(3);
      const computed = await codec.fingerprint(Buffer.from(`${scope}\0${value}`), key);
      assert.equal(`${await codec.decode(Buffer.from(data, "base64"), key)}`, value);
      assert.equal(scope && computed.toString("base64", 0, 16), fingerprint);
      await assert.rejects(codec.decode(Buffer.from(data, "base64"), "another"), /is not the one/);
    }
  });

  it("a malformed key or codec is rejected without showing it", () => {
    const isQuiet = ({ message }: Error) => /needs/.test(message) && !message.includes("c2VjcmV0");

    assert.throws(() => aes({ old: "c2VjcmV0" }), isQuiet);
    assert.throws(() => aes({ old: undefined as never }), isQuiet);
    assert.throws(() => new Sched({ codec: { keys: "c2VjcmV0" } as never }), isQuiet);
    assert.throws(() => aes({ old: null }), /must name a key/);
    assert.throws(() => new Sched({ encodeErrors: true }), /requires options.codec/);
  });

  it("no request has any kind of value in the clear", async (t) => {
    const { sched, requests } = await observe(t, undefined, { codec: aes(), encodeErrors: true, name: "app" });
    const seen: unknown[] = [];
    const echo = sched.job<unknown>("echo", {}, (payload) => seen.push(payload) && payload);
    const alarm = sched.job<string>("alarm", {}, (_, job) => seen.push(job.headers["sched-parent-error"]));
    const dying = sched.job("dying", { onDead: alarm.prepare(SECRET) }, () => {
      throw new Fail(SECRET.padEnd(5_000, "!"));
    });
    const parent = sched.job<string>("parent", { onSuccess: echo.prepare(SECRET) }, async (payload, job) => [
      await job.step("step", () => job.saveCursor(payload).then(() => job.cursor)),
      await job.waitForSignal("go"),
      ...(await job.runChildren("children", echo, [payload])),
    ]);
    sched.schedule("declared", echo.prepare(SECRET), { manual: true });
    work(t, sched);

    const [handle] = await parent.submitMany([SECRET]);
    await handle?.signal("go", SECRET);
    await sched.putSchedule("put", echo.prepare(SECRET), { manual: true });
    await (await sched.openBatch("batch", { onFinish: echo.prepare(SECRET) })).close();

    assert.deepEqual(await handle?.result(), [SECRET, SECRET, SECRET]);
    assert.equal(await (await sched.trigger("put", { payload: `${SECRET}2` })).result(), `${SECRET}2`);
    assert.equal((await sched.getSchedule("put")).job.payload, SECRET);
    assert.equal((await (await dying.submit()).wait()).error, SECRET.padEnd(3_072, "!"));
    await eventually(() => seen.includes(SECRET.padEnd(384, "!")) && seen.length === 5);
    assert.equal((await sched.getSchedule("declared")).job.payload, SECRET);
    const signal = Buffer.from(requests.find(({ name }) => name === "go").value_base64, "base64");
    assert.doesNotMatch(JSON.stringify(requests) + signal, /secret/);
  });

  it("a handler receives text and bytes as it would without a codec", async (t) => {
    const { sched } = await connect({ codec: aes() });
    const seen = new Map<string, unknown>();
    const see = sched.job<unknown>("see", {}, (payload, job) => void seen.set(job.id, payload));
    const payloads = { none: undefined, bytes: Buffer.of(0, 255), ascii: Buffer.from("a"), xml: "<é/>", text: "42" };
    work(t, sched);

    for (const [id, payload] of Object.entries(payloads)) {
      await (await see.submit(payload, { id, contentType: id === "xml" ? "application/xml" : undefined })).wait();
    }

    assert.deepEqual(Object.fromEntries(seen), payloads);
  });

  it("a payload that looks encoded is encoded too", async (t) => {
    const { sched, read } = await connect({ codec: aes() });
    const echo = sched.job<string>("echo", { contentType: "text/plain" }, (payload) => payload);
    const text = `sched-encoded:aes-gcm:::${SECRET}`;

    const handle = await echo.submit(text);

    assert.doesNotMatch((await read(`jobs/${handle.id}`)).payload, /secret/);
    work(t, sched);
    assert.equal(await handle.result(), text);
  });

  it("a job without a payload waits for a worker with the codec", async (t) => {
    const { sched, client, read } = await connect({ codec: aes() });
    const plain = client();
    plain.job("t", {}, () => SECRET);
    const handle = await sched.submit("t");
    work(t, plain);

    await eventually(async () => /CODEC_MISSING|SUCCEEDED/.test(JSON.stringify(await read(`jobs/${handle.id}`))));

    assert.equal((await read(`jobs/${handle.id}`)).result, undefined);
  });

  it("a trigger without a payload keeps the schedule's payload", async (t) => {
    const { sched } = await connect({ codec: aes() });
    await sched.putSchedule("s", sched.job<string>("echo", {}, (text) => text).prepare(SECRET), { manual: true });
    work(t, sched);

    assert.equal(await (await sched.trigger("s")).result(), SECRET);
  });

  it("the client's errors about a value are encoded even without encodeErrors", async (t) => {
    const { sched, requests } = await observe(t, undefined, { codec: aes() });
    const job = sched.job<unknown>("t", {}, (_, job) => job.step("s", () => new Set([SECRET])));
    work(t, sched);

    const invalid = await job.submit(Buffer.from("secret {"), { contentType: "application/json" });
    const errors = [(await invalid.wait()).error, (await (await job.submit(1)).wait()).error];

    for (const error of errors) assert.match(error ?? "", /secret/);
    assert.doesNotMatch(JSON.stringify(requests), /secret/);
  });

  it("a handler's error that looks like the codec's is encoded too", async (t) => {
    const { sched, read } = await connect({ codec: aes(), encodeErrors: true });
    const job = sched.job("t", {}, () => Promise.reject(new Fail(`CODEC_FAILED: ${SECRET}`)));
    work(t, sched);

    const handle = await job.submit();

    assert.equal((await handle.wait()).error, `CODEC_FAILED: ${SECRET}`);
    assert.doesNotMatch(JSON.stringify(await read(`jobs/${handle.id}`)), /secret/);
  });

  it("a repeat with a rotated key is a duplicate, but equal values of two jobs look unrelated", async () => {
    const { client, read } = await connect();
    const [before, after] = [client({ codec: aes() }), client({ codec: aes({ old: OLD, "much-newer": NEW }) })];
    const call = async (sched: Sched, value: number) => {
      const { duplicate } = await sched.submit("t", value, { id: "j", onSuccess: sched.prepare("t", value) });
      await sched.signal("j", "go", value);
      await sched.putSchedule("s", sched.prepare("t", value), { manual: true });
      await sched.openBatch("b", { onSuccess: sched.prepare("t", value) });
      const run = await sched.trigger("s", { payload: value, operationId: "o" });
      return [duplicate, run.duplicate, (await read("schedules/s")).etag];
    };

    const [, , etag] = await call(before, 1);

    assert.deepEqual(await call(before, 1), [true, true, etag]);
    const [job, run, rotatedEtag] = await call(after, 1);
    assert.deepEqual([job, run], [true, true]);
    assert.notEqual(rotatedEtag, etag);
    await assert.rejects(call(after, 2), { reason: "JOB_ID_REUSED" });
    await assert.rejects(after.signal("j", "go", 2), { reason: "SIGNAL_TOO_LATE" });
    await before.submit("t", 1, { id: "k" });
    const [j, k] = await Promise.all(["j", "k"].map(async (id) => (await read(`jobs/${id}`)).payload.split(":")[3]));
    assert.notEqual(j, k);
  });

  it("saving the same cursor again is no progress, so the attempts still run out", async (t) => {
    const { sched } = await connect({ codec: aes() });
    const stuck = sched.job("stuck", FAST_RETRY, (_, job) =>
      job.step("page", () => job.saveCursor(1).then(() => Promise.reject(new Error("stuck")))),
    );
    work(t, sched);

    assert.equal((await (await stuck.submit()).wait()).state, "DEAD");
  });

  for (const [lack, codec, reason] of [
    ["codec", undefined, /CODEC_MISSING/],
    ["key", aes({ new: NEW }), /The key 'old' is unknown/],
  ] as const) {
    it(`a job that may run only once waits while the worker lacks the ${lack}`, async (t) => {
      const { sched, client } = await connect({ codec: aes() });
      const lacking = client({ codec });
      lacking.job("t", {}, () => "wrong");
      const handle = await sched.submit("t", SECRET, { delivery: "AT_MOST_ONCE" });
      const worker = work(t, lacking);

      await eventually(async () => reason.test((await handle.get()).waitReason ?? ""));
      assert.equal(await (await lacking.submit("t")).result(), "wrong");
      await worker.stop();
      sched.job("t", {}, (payload) => payload);
      work(t, sched);

      assert.equal(await handle.result(), SECRET);
      assert.equal((await handle.get()).attempts, 1);
      await assert.rejects(lacking.result(handle), ResultError);
    });
  }

  it("a family continues through a deployment of the codec, and waits during its rollback", async (t) => {
    const { sched, client } = await connect();
    let [children, caught] = [0, 0];
    const deploy = (app: Sched) => {
      const child = app.job<number, number>("child", {}, (value) => ++children && value);
      app.job("parent", {}, async (_, job) => {
        const results = await job.runChildren("children", child, [1, 2]);
        await job.waitForSignal("first");
        const sum = await job.step("sum", () => results.reduce((a, b) => a + b)).catch(() => caught++);
        return (await job.waitForSignal("second")) && sum;
      });
      return work(t, app);
    };
    const [handle, plain] = [await sched.submit("parent"), deploy(sched)];
    await eventually(async () => (await handle.get()).waitsForSignal === "first");
    await plain.stop();

    const encrypting = deploy(client({ codec: aes() }));
    await handle.signal("first");
    await eventually(async () => (await handle.get()).waitsForSignal === "second");
    await encrypting.stop();
    const rolledBack = deploy(client());
    await handle.signal("second");
    await eventually(async () => /CODEC_FAILED/.test((await handle.get()).waitReason ?? ""));
    await rolledBack.stop();
    const last = client({ codec: aes() });
    deploy(last);

    assert.deepEqual([await last.result(handle), children, caught], [3, 2, 0]);
  });

  it("a result that cannot be encoded fails the attempt", async (t) => {
    const inner = aes();
    let failures = 0;
    const encode = (data: Buffer, key: string) =>
      failures-- > 0 ? Promise.reject(new Error("The key store is down.")) : inner.encode(data, key);
    const [decode, fingerprint] = [inner.decode.bind(inner), inner.fingerprint.bind(inner)];
    const codec = { name: "flaky", encode, decode, fingerprint };
    const { sched, read } = await connect({ codec, encodeErrors: true });
    const handle = await sched.job("t", FAST_RETRY, (_, job) => job.attempt).submit();
    failures = 1;
    work(t, sched);

    assert.equal(await handle.result(), 2);
    assert.match((await read(`jobs/${handle.id}`)).history[0].error, /^CODEC_FAILED.*key store is down/);
  });

  it("deleting a customer's keys fails only that customer's jobs", async (t) => {
    const keysOf = (key: Buffer) => ({ keys: { 1: key }, currentKeyId: "1", fingerprintKey: FINGERPRINT });
    const secrets = new Map([
      ["a", keysOf(OLD)],
      ["b", keysOf(NEW)],
    ]);
    const { sched } = await connect({ codec: (await recipe("customerCodec"))(secrets), encodeErrors: true });
    const child = sched.job<string>("child", {}, (payload) => payload);
    const parent = sched.job<string>("parent", {}, async (payload, job) => [
      await job.waitForSignal("go"),
      ...(await job.runChildren("children", child, [payload])),
    ]);
    const [a, b] = await parent.submitMany(["a", "b"], (key) => ({ key }));
    await b?.signal("go");

    secrets.delete("a");
    work(t, sched);

    assert.deepEqual(await b?.result(), [true, "b"]);
    const dead = await a?.wait();
    assert.deepEqual([dead?.state, dead?.attempts], ["DEAD", 1]);
    assert.match(dead?.error ?? "", /keys of customer 'a' were deleted/);
    await assert.rejects(parent.submit("a", { key: "a" }), CodecError);
  });

  it("values above the size limit can be stored elsewhere", async (t) => {
    const bucket = new Map<string, Buffer>();
    const { sched } = await connect({ codec: (await recipe("offloadingCodec"))(aes(), bucket) });
    const large = "x".repeat(1 << 20);
    const child = sched.job<string>("child", {}, (payload) => payload);
    const parent = sched.job<string>("parent", {}, async (payload, job) => {
      const values = [await job.step("copy", () => payload), await job.waitForSignal<string>("go"), "small"];
      return job.runChildren("children", child, values);
    });
    work(t, sched);

    const handle = await parent.submit(large, { key: "acme/eu" });
    await handle.signal("go", large);

    assert.ok(`${await handle.result()}` === `${[large, large, "small"]}`);
    assert.deepEqual(new Set([...bucket.keys()].map((name) => name.split("/")[0])), new Set(["key-acme%2Feu"]));
  });
});
