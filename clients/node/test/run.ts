// Runs the test files against one development node. SCHEDD is the path of schedd. Arguments select files by name.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync } from "node:fs";
import { availableParallelism } from "node:os";
import { fileURLToPath } from "node:url";
import { Sched } from "schedclient";
import { eventually, freePort } from "./support.js";

const TIME_LIMIT_MS = 420_000;

// With all files at once, a request can take longer than a lease on a slow machine.
const CONCURRENT_FILES = 3 * availableParallelism();

if (!process.env.SCHEDD) throw new Error("Set SCHEDD to the path of schedd, or run 'make test-node'.");
const address = `127.0.0.1:${await freePort()}`;
const node = spawn(process.env.SCHEDD, ["--dev", "--api", address, "--exit-on-stdin-close"], {
  stdio: ["pipe", "ignore", "inherit"],
});
const exited = once(node, "exit");

// Each test file leads a process group, so that a file that hangs is killed together with the workers that it started.
const groups = new Set<number>();
const killGroups = () => {
  for (const pid of groups) process.kill(-pid, "SIGKILL");
  groups.clear();
};
process.on("exit", () => {
  killGroups();
  node.kill("SIGKILL");
});
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));
setTimeout(() => {
  console.error(`The tests did not finish within ${TIME_LIMIT_MS} ms.`);
  killGroups();

  // The delay lets the killed files' output be printed.
  setTimeout(() => process.exit(1), 5_000).unref();
}, TIME_LIMIT_MS).unref();

try {
  await eventually(async () => {
    if (node.exitCode !== null) throw new Error(`schedd exited with code ${node.exitCode}.`);
    return (await fetch(`http://${address}/v1/queues`).catch(() => undefined))?.ok;
  });

  // The first requests of a new process are slow, which must not count against a test's timeouts.
  await new Sched({ endpoints: [`http://${address}`], timeout: "2m" }).job("warm-up").submit();

  const names = process.argv.slice(2);
  const cwd = fileURLToPath(new URL(".", import.meta.url));
  const files = readdirSync(cwd).filter(
    (file) => file.endsWith(".test.js") && (names.length === 0 || names.some((name) => file.startsWith(name))),
  );
  const env = { ...process.env, SCHED_ENDPOINTS: `http://${address}` };
  const failures: string[] = [];
  const run = async (file: string) => {
    const test = spawn(process.execPath, ["--test-reporter=spec", file], { cwd, env, detached: true });
    const { pid } = test;
    if (pid) groups.add(pid);
    test.on("exit", () => pid && groups.delete(pid));
    const output = [test.stdout, test.stderr].map((stream) => stream.toArray());
    const [code] = await once(test, "close");
    const report = `${file} (exit code ${code})\n${(await Promise.all(output)).flat().join("")}`;
    if (code === 0) console.log(report);
    else failures.push(report);
  };
  const waiting = files.values();
  const runners = Array.from({ length: CONCURRENT_FILES }, async () => {
    for (const file of waiting) await run(file);
  });
  await Promise.all(runners);

  // Failures come last, where an excerpt of the output shows them.
  for (const report of failures) console.log(report);
  process.exitCode = files.length > 0 && failures.length === 0 ? 0 : 1;
} finally {
  node.stdin.end();
  await exited;
}
