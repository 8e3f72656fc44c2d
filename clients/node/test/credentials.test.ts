import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { it, type TestContext } from "node:test";
import { inspect } from "node:util";
import { Sched } from "schedclient";
import { freePort, NODE_URL, proxy } from "./support.js";

const SECRET = `s3cret${"A".repeat(37)}`;
const TOKEN = `sched_${SECRET}`;

function useTokenFile(t: TestContext): string {
  const directory = mkdtempSync(join(tmpdir(), "sched-node-"));
  process.env.SCHED_TOKEN_FILE = join(directory, "token");
  t.after(() => {
    delete process.env.SCHED_TOKEN_FILE;
    rmSync(directory, { recursive: true });
  });
  return process.env.SCHED_TOKEN_FILE;
}

/** Returns everything that logging a call's error would print, after checking that it has no secret. */
async function failureOf(options: object): Promise<string> {
  const call = async () => new Sched({ endpoints: [NODE_URL], ...options }).call("GET", "/v1/queues");
  const text = inspect(await call().then(() => assert.fail("The call succeeded."), inspect));
  assert.doesNotMatch(text, /s3cret|73 33 63 72/);
  return text;
}

it("a token file may have a byte-order mark and any line end", async (t) => {
  const [file, tokens] = [useTokenFile(t), new Set()];
  const url = await proxy(t, ({ request, response }) => {
    tokens.add(request.headers.authorization);
    response.end("{}");
  });

  for (const content of [TOKEN, `${TOKEN}\r`, `\uFEFF${TOKEN}\r\n`]) {
    writeFileSync(file, content);
    await new Sched({ endpoints: [url] }).call("GET", "/v1/queues");
  }

  assert.deepEqual([...tokens], [`Bearer ${TOKEN}`]);
});

it("the error for an unusable token file names the fix", async (t) => {
  const file = useTokenFile(t);

  for (const content of [Buffer.from(`\uFEFF${TOKEN}`, "utf16le"), Buffer.from(TOKEN, "utf16le"), `${TOKEN}\nold`]) {
    writeFileSync(file, content);
    assert.match(await failureOf({}), /SCHED_TOKEN_FILE.*as UTF-8/);
  }
});

it("no error shows a misplaced secret", async (t) => {
  const url = `http://anna:${SECRET}@127.0.0.1:${await freePort()}`;

  assert.match(await failureOf({ token: `${TOKEN}\nold` }), /visible ASCII/);
  assert.match(await failureOf({ token: Buffer.from(TOKEN) }), /must be a string/);
  assert.match(await failureOf({ endpoints: [TOKEN] }), /not an HTTP URL/);
  assert.match(await failureOf({ endpoints: [url], timeout: 200 }), /not responding/);
  assert.match(await failureOf({ caFile: TOKEN }), /Cannot read certificates/);
  assert.match(await failureOf({ namespace: TOKEN }), /\*\*\*/);
  assert.match(await failureOf({ timeout: TOKEN }), /must be a duration/);
  useTokenFile(t);
  process.env.SCHED_TOKEN_FILE = TOKEN;
  assert.match(await failureOf({}), /ENOENT/);
});
