import { describe, expect, it } from "vitest";
import { Connection, type ConnectionPorts, type ConnectionState, SILENCE_MS, StreamRefused } from "./connection.ts";
import type { StreamEvent } from "./event-stream.ts";

/** A fake stream that the test writes to. */
class Line implements AsyncIterable<string> {
  #resolveNext: (result: IteratorResult<string>) => void = () => {};
  #fail: (error: unknown) => void = () => {};
  readonly #queued: (IteratorResult<string> | Error)[] = [];

  send(text: string): void {
    this.#push({ done: false, value: text });
  }
  end(): void {
    this.#push({ done: true, value: undefined });
  }
  break(error: Error): void {
    this.#push(error);
  }
  #push(result: IteratorResult<string> | Error): void {
    this.#queued.push(result);
    this.#resolveNext({ done: false, value: "" });
  }
  [Symbol.asyncIterator](): AsyncIterator<string> {
    return { next: () => this.#next() };
  }
  async #next(): Promise<IteratorResult<string>> {
    while (this.#queued.length === 0) {
      await new Promise((resolve, reject) => {
        this.#resolveNext = resolve;
        this.#fail = reject;
      });
    }
    const result = this.#queued.shift();
    if (result instanceof Error) throw result;
    return result ?? { done: true, value: undefined };
  }
  abort(error: unknown): void {
    this.#fail(error);
  }
}

interface Sleep {
  readonly ms: number;
  readonly ring: () => void;
}

class Fixture implements ConnectionPorts {
  readonly lines: (Line | Error)[] = [];
  readonly events: StreamEvent[] = [];
  readonly states: ConnectionState[] = [];
  sleeps: Sleep[] = [];
  opened = 0;
  time = 1000;

  async open(signal: AbortSignal): Promise<AsyncIterable<string>> {
    this.opened += 1;
    const line = this.lines.shift() ?? new Line();
    if (line instanceof Error) throw line;
    signal.addEventListener("abort", () => line.abort(signal.reason));
    return line;
  }
  onEvent(event: StreamEvent): void {
    this.events.push(event);
  }
  onState(state: ConnectionState): void {
    this.states.push(state);
  }
  now = (): number => this.time;
  random = (): number => 1;
  sleep = (ms: number, signal: AbortSignal): Promise<void> =>
    new Promise((resolve) => {
      const sleep = { ms, ring: () => resolve() };
      this.sleeps.push(sleep);
      signal.addEventListener("abort", () => {
        this.sleeps = this.sleeps.filter((other) => other !== sleep);
        resolve();
      });
    });
  get kinds(): readonly string[] {
    return this.states.map(({ kind }) => kind);
  }
}

async function until(claim: () => boolean): Promise<void> {
  for (let turn = 0; turn < 1000; turn += 1) {
    if (claim()) return;
    await new Promise((resolve) => setTimeout(resolve, 0));
  }
  expect.fail("did not come true");
}

function start(fixture: Fixture): { readonly connection: Connection; readonly stop: () => void } {
  const stopping = new AbortController();
  const connection = new Connection(fixture);
  void connection.run(stopping.signal);
  return { connection, stop: () => stopping.abort() };
}

describe("Connection", () => {
  it("delivers events and reports that it is live", async () => {
    const fixture = new Fixture();
    const line = new Line();
    fixture.lines.push(line);
    const { stop } = start(fixture);

    line.send("event: reload\ndata: {}\n\n");

    await until(() => fixture.events.length === 1);
    expect(fixture.kinds).toEqual(["live"]);
    stop();
  });

  it("reconnects immediately and silently if a stream ends normally", async () => {
    const fixture = new Fixture();
    const first = new Line();
    fixture.lines.push(first);
    const { stop } = start(fixture);

    first.send(": hello\n\n");
    first.end();

    await until(() => fixture.opened === 2);
    expect(fixture.kinds).toEqual(["live"]);
    stop();
  });

  it("doubles the delay after each failure, up to ten seconds", async () => {
    const fixture = new Fixture();
    fixture.lines.push(...Array.from({ length: 7 }, () => new Error("connection refused")));
    const { stop } = start(fixture);

    const delays: number[] = [];
    for (let round = 1; round <= 7; round += 1) {
      await until(() => fixture.opened === round && fixture.sleeps.some(({ ms }) => ms !== SILENCE_MS));
      const sleep = fixture.sleeps.find(({ ms }) => ms !== SILENCE_MS);
      delays.push(sleep?.ms ?? 0);
      fixture.sleeps = [];
      sleep?.ring();
    }

    expect(delays).toEqual([500, 1000, 2000, 4000, 8000, 10_000, 10_000]);
    expect(fixture.states[0]).toMatchObject({ kind: "lost", reason: "connection refused", since: 1000 });
    stop();
  });

  it("keeps the time at which the connection was lost", async () => {
    const fixture = new Fixture();
    fixture.lines.push(new Error("refused"), new Error("refused"));
    const { stop } = start(fixture);
    await until(() => fixture.states.length === 1);

    fixture.time = 9000;
    fixture.sleeps.find(({ ms }) => ms === 500)?.ring();

    await until(() => fixture.states.length === 2);
    expect(fixture.states[1]).toMatchObject({ kind: "lost", since: 1000 });
    stop();
  });

  it("treats silence as a lost connection", async () => {
    const fixture = new Fixture();
    const line = new Line();
    fixture.lines.push(line);
    const { stop } = start(fixture);
    line.send(": hello\n\n");
    await until(() => fixture.kinds.includes("live"));

    fixture.sleeps.find(({ ms }) => ms === SILENCE_MS)?.ring();

    await until(() => fixture.kinds.includes("lost"));
    expect(fixture.states.at(-1)).toMatchObject({ reason: "the server stopped responding" });
    stop();
  });

  it("retries immediately on request", async () => {
    const fixture = new Fixture();
    fixture.lines.push(new Error("refused"));
    const { connection, stop } = start(fixture);
    await until(() => fixture.kinds.includes("lost"));

    connection.retry();

    await until(() => fixture.opened === 2);
    stop();
  });

  it("does not retry after a rejected login until asked to", async () => {
    const fixture = new Fixture();
    fixture.lines.push(new StreamRefused("sign in"));
    const { connection, stop } = start(fixture);
    await until(() => fixture.kinds.includes("refused"));
    expect(fixture.sleeps.map(({ ms }) => ms)).toContain(Number.POSITIVE_INFINITY);

    connection.retry();

    await until(() => fixture.opened === 2);
    stop();
  });

  it("ends when it is stopped", async () => {
    const fixture = new Fixture();
    const stopping = new AbortController();
    const ended = new Connection(fixture).run(stopping.signal);
    await until(() => fixture.opened === 1);

    stopping.abort();

    await ended;
    expect(fixture.opened).toBe(1);
  });
});
