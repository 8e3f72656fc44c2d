// The application of the worker processes in process.test.ts.
import { AsyncResource } from "node:async_hooks";
import { writeSync } from "node:fs";
import { open } from "node:fs/promises";
import { Sched } from "schedclient";

export const sched = new Sched();

sched.job("block", {}, (ms: number) => {
  writeSync(1, "blocking\n");
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
});
sched.job("fill-pool", {}, (fifo: string) => {
  const opened = Array.from({ length: 4 }, () => open(fifo));
  console.log("filled");
  return Promise.all(opened);
});
sched.job("abandon-threads", {}, (fifo: string, { signal }) => {
  for (let thread = 0; thread < 4; thread++) void open(fifo);
  return new Promise((_, reject) => signal.addEventListener("abort", reject));
});
sched.job("hang", {}, () => new Promise(() => console.log("hanging")));
sched.job("forget", {}, () => void Promise.reject(new Error("too late")));
sched.job("until-signal", {}, (signal: string) => {
  return new Promise((resolve) => {
    process.once(signal, resolve);
    console.log("waiting");
  });
});
sched.job("interrupt-twice", {}, () => [process.emit("SIGINT"), process.emit("SIGINT")]);
const outsideJobs = AsyncResource.bind((call: () => unknown) => call());
sched.job("throw-later", {}, (how: "timer" | "listener" | "microtask" | "shared", { signal }) => {
  const fail = () => {
    throw new Error("stray");
  };
  if (how === "shared") return void outsideJobs(() => setTimeout(fail));
  if (how === "microtask") return new Promise(() => queueMicrotask(fail));
  if (how === "listener") signal.addEventListener("abort", fail);
  return new Promise(() => setTimeout(fail));
});
process.on("SIGUSR2", () => {
  throw new Error("the application's own");
});
