// File, DNS and crypto calls run on libuv's thread pool. They cannot be interrupted, even by an abort signal.
import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";

// Only a blocked thread makes an exit take this long.
const EXIT_TIMEOUT_MS = 3_000;

// Standard input closes when the parent has exited, so the watchdog cannot kill a later process with the same ID.
const WATCHDOG = `
process.stdin.on("close", () => process.exit()).resume();
setTimeout(() => {
  console.error("Killing the worker: it cannot exit, because a file or DNS call is still blocking a thread.");
  process.kill(${process.pid}, "SIGKILL");
}, ${EXIT_TIMEOUT_MS});
`;

/** Resolves when the thread pool has had a free thread. */
export function probeThreadPool(): Promise<unknown> {
  return new Promise((resolve) => randomBytes(1, resolve));
}

/** Makes sure that the process ends once it exits. `process.exit` waits for the thread pool without a timeout. */
export function killProcessIfExitHangs(): void {
  process.off("exit", startWatchdog).on("exit", startWatchdog);
}

function startWatchdog(): void {
  if (!process.getActiveResourcesInfo().some((name) => /^(FSReq|CloseReq|Get\w+InfoReq)/.test(name))) return;

  // NODE_OPTIONS would load the application's preloaded modules.
  const env = { ...process.env, NODE_OPTIONS: "" };
  spawn(process.execPath, ["-e", WATCHDOG], { env, stdio: ["pipe", "ignore", "inherit"] });
}
