// Runs the test files against one development node. SCHEDD is the path of schedd. Arguments select files by name.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { Sched } from "schedclient";
import { eventually, freePort } from "./support.js";

if (!process.env.SCHEDD) throw new Error("Set SCHEDD to the path of schedd, or run 'make test-node'.");
const address = `127.0.0.1:${await freePort()}`;
const node = spawn(process.env.SCHEDD, ["--dev", "--api", address, "--exit-on-stdin-close"], {
  stdio: ["pipe", "ignore", "inherit"],
});
const exited = once(node, "exit");
try {
  await eventually(async () => {
    if (node.exitCode !== null) throw new Error(`schedd exited with code ${node.exitCode}.`);
    return (await fetch(`http://${address}/v1/queues`).catch(() => undefined))?.ok;
  });

  // The first requests of a new process are slow, which must not count against a test's timeouts.
  await new Sched({ urls: [`http://${address}`], timeout: "2m" }).job("warm-up").submit();

  const names = process.argv.slice(2);
  const cwd = fileURLToPath(new URL(".", import.meta.url));
  const files = readdirSync(cwd).filter(
    (file) => file.endsWith(".test.js") && (names.length === 0 || names.some((name) => file.startsWith(name))),
  );
  const env = { ...process.env, SCHED_ENDPOINTS: `http://${address}` };
  const tests = files.map(async (file) => {
    const test = spawn(process.execPath, ["--test-reporter=spec", file], { cwd, env, timeout: 240_000 });
    const output = [test.stdout, test.stderr].map((stream) => stream.toArray());
    const [code] = await once(test, "close");
    console.log(`${file}\n${(await Promise.all(output)).flat().join("")}`);
    return code === 0;
  });
  process.exitCode = files.length > 0 && (await Promise.all(tests)).every(Boolean) ? 0 : 1;
} finally {
  node.stdin.end();
  await exited;
}
