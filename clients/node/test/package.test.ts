// Installs the tarball in an empty project, without @opentelemetry/api, and runs the documentation there.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, it } from "node:test";
import { connect, eventually, freePort, type Json, NODE_URL, PACKAGE, Program } from "./support.js";

const project = mkdtempSync(join(tmpdir(), "sched-node-"));
const inRepository = (path: string) => join(PACKAGE, "../..", path);
const run = (program: string, ...args: string[]) => execFileSync(program, args, { cwd: project, encoding: "utf8" });
const write = (file: string, text: string) => writeFileSync(join(project, file), text);
after(() => rmSync(project, { recursive: true }));

function blocks(page: string, language: string): string[] {
  const text = readFileSync(inRepository(page), "utf8").replaceAll("http://127.0.0.1:7070", NODE_URL);
  return [...text.matchAll(new RegExp(`^\`\`\`${language}\n(.*?)^\`\`\``, "gms"))].map(([, code = ""]) => code);
}

write("package.json", '{"type": "module"}');
const tarball = run("npm", "pack", "--ignore-scripts", "--silent", PACKAGE).trim();
run("npm", "install", "--offline", "--no-audit", "--no-fund", tarball);
mkdirSync(join(project, "node_modules/@types"));
for (const name of ["express", "@types/express", "@types/node"]) {
  symlinkSync(join(PACKAGE, "node_modules", name), join(project, "node_modules", name));
}

// This also checks the package's declaration files.
copyFileSync(inRepository("docs/samples/express/app.ts"), join(project, "app.ts"));
write("guide.ts", blocks("docs/develop/nodejs.md", "ts").join("\n"));
const compilerOptions = { strict: true, module: "nodenext", target: "es2022", types: ["node"] };
write("tsconfig.json", JSON.stringify({ compilerOptions }));
run(join(PACKAGE, "node_modules/.bin/tsc"));

for (const page of ["clients/node/README.md", "docs/tutorials/nodejs.md"]) {
  it(`the quick start in ${page} works`, async (t) => {
    const env = { SCHED_NAMESPACE: (await connect()).namespace };
    const [work = "", submit = ""] = blocks(page, "sh").join("").trim().split("\n").slice(-2);
    write("jobs.mjs", blocks(page, "js")[0] ?? "");

    // Signals do not reach a process that npx has started.
    const worker = new Program(t, ["sh", "-c", work.replace("npx ", "exec node_modules/.bin/")], env, project);

    assert.equal(await new Program(t, ["sh", "-c", submit], env, project).exit, 0);
    await worker.prints("a.png in 200 pixels");
  });
}

it("the tutorial's second example runs a job, cancels another and declares a schedule", async (t) => {
  const { sched, namespace, read } = await connect();
  const tutorial = "docs/tutorials/nodejs.md";
  const [, app = "", calls = ""] = blocks(tutorial, "js");
  const [, work] = /`npx (schedclient [^`]*)`/.exec(readFileSync(inRepository(tutorial), "utf8")) ?? [];
  write("app.mjs", app);
  write("calls.mjs", calls);

  new Program(t, ["sh", "-c", `exec node_modules/.bin/${work}`], { SCHED_NAMESPACE: namespace }, project);
  const caller = new Program(t, [process.execPath, "calls.mjs"], { SCHED_NAMESPACE: namespace }, project);

  assert.equal(await caller.exit, 0);
  const warning = /^.*has not applied the schedule 'weekly-reminder'.*\n/m;
  assert.match(caller.output, warning);
  assert.equal(caller.output.replace(warning, ""), "Reminded about order 7.\nSCHEDULED\n");
  assert.equal(await sched.findByUniqueKey("reminder-8"), undefined);
  await eventually(async () => (await read("schedules")).schedules[0]);
});

it("the examples of the guide run to their end", async (t) => {
  const env = { SCHED_NAMESPACE: (await connect()).namespace };
  const guide = new Program(t, [process.execPath, "guide.js"], env, project);

  assert.equal(await guide.exit, 0, guide.output);
});

it("the examples of the transaction guide submit one job per order", async (t) => {
  const { namespace, read } = await connect();
  const examples = blocks("docs/develop/nodejs-transactions.md", "ts").join("\n");
  copyFileSync(join(PACKAGE, "build/fake-orms.js"), join(project, "fake-orms.js"));
  const imports = 'import { db, eq, orders, outbox, prisma } from "./fake-orms.js";';
  write("transactions.js", `${imports}\n${examples}\nsched.startWorker();`);

  new Program(t, [process.execPath, "transactions.js"], { SCHED_NAMESPACE: namespace }, project);

  for (const id of [1, 2]) await eventually(() => read(`jobs/receipt-${id}`).catch(() => undefined));
});

it("the Express sample serves results and reminders, and stops on SIGTERM", async (t) => {
  const { namespace, read } = await connect();
  const port = await freePort();
  const app = new Program(t, [process.execPath, "app.js"], { SCHED_NAMESPACE: namespace, PORT: `${port}` }, project);
  const send = (method: string, path: string, body = {}) => {
    const headers = { "content-type": "application/json", connection: "close" };
    return fetch(`http://127.0.0.1:${port}${path}`, { method, headers, body: JSON.stringify(body) });
  };
  await app.prints("Listening");

  assert.deepEqual(await (await send("POST", "/quotes", { items: 6 })).json(), { cents: 1_500 });
  const reminder: Json = await (await send("PUT", "/reminders/anna")).json();
  assert.equal((await send("DELETE", "/reminders/anna")).status, 204);
  assert.deepEqual([reminder.state, (await read(`jobs/${reminder.id}`)).state], ["SCHEDULED", "CANCELLED"]);
  await eventually(async () => (await read("schedules")).schedules[0]);

  app.process.kill("SIGTERM");
  assert.equal(await app.exit, 0);
  assert.ok(readFileSync(join(project, "app.ts"), "utf8").trimEnd().split("\n").length <= 40);
});
