import { closeSync, constants, fstatSync, openSync, writeSync } from "node:fs";
import { type Clock, systemClock } from "../async/index.ts";
import { errorCode, type LineSink } from "./sink.ts";

/** The number of bytes buffered for a slow reader. Further lines are dropped. */
const MAX_WAITING = 1 << 20;
/** The interval at which buffered lines are retried while no new line arrives. */
const OFFER_MS = 50;
/** On close, buffered lines are retried this many times, to give a slow reader a last chance. */
const LAST_OFFERS = 20;
const LAST_OFFER_MS = 5;

/**
 * A non-blocking sink on an open file descriptor (1 for stdout). If a pipe is full, up to 1 MiB is buffered in memory.
 * If the reader closes the pipe (EPIPE), the sink stops permanently. On a full disk, lines are dropped until there is
 * space.
 */
export function descriptorSink(descriptor: number, clock: Clock = systemClock): LineSink {
  return new DescriptorSink(descriptor, clock);
}

class DescriptorSink implements LineSink {
  readonly #descriptor: number;
  readonly #isOwn: boolean;
  readonly #clock: Clock;
  #waiting: Buffer[] = [];
  #bytes = 0;
  #isOpen = true;
  #cancelOffer: (() => void) | undefined;

  constructor(descriptor: number, clock: Clock) {
    const own = reopened(descriptor);
    this.#descriptor = own ?? descriptor;
    this.#isOwn = own !== undefined;
    this.#clock = clock;
  }

  write(line: string): boolean {
    if (!this.#isOpen) return false;
    const bytes = Buffer.from(line);
    this.#flush();
    if (this.#bytes + bytes.length > MAX_WAITING) return false;
    this.#waiting.push(bytes);
    this.#bytes += bytes.length;
    return this.#flush();
  }

  close(): void {
    for (let offer = 0; offer < LAST_OFFERS && this.#isOpen && this.#bytes > 0; offer += 1) {
      if (offer > 0) pause(LAST_OFFER_MS);
      this.#flush();
    }
    this.#end();
  }

  /** Writes until the buffer is empty or the pipe is full. Returns false if buffered lines were lost. */
  #flush(): boolean {
    this.#cancelOffer?.();
    this.#cancelOffer = undefined;
    try {
      for (let [next] = this.#waiting; next !== undefined; [next] = this.#waiting) {
        const written = writeSync(this.#descriptor, next);
        this.#bytes -= written;
        if (written < next.length) this.#waiting[0] = next.subarray(written);
        else this.#waiting.shift();
      }
      return true;
    } catch (error) {
      return this.#afterFailure(errorCode(error));
    }
  }

  #afterFailure(code: string | undefined): boolean {
    if (code === "EAGAIN") {
      this.#cancelOffer = this.#clock.after(OFFER_MS, () => this.#flush());
      return true;
    }
    this.#waiting = [];
    this.#bytes = 0;
    if (code === "EPIPE") this.#end();
    return false;
  }

  #end(): void {
    this.#cancelOffer?.();
    if (this.#isOpen && this.#isOwn) closeSync(this.#descriptor);
    this.#isOpen = false;
  }
}

/**
 * Opens a second, non-blocking descriptor for a pipe or terminal. Changing the mode of the original descriptor would affect
 * other processes that share it. Returns undefined if there is no /proc, and for other file types:
 * - A reopened regular file would be overwritten from its start.
 * - A socket cannot be reopened, but Node.js already makes sockets on stdout and stderr non-blocking.
 */
function reopened(descriptor: number): number | undefined {
  try {
    const found = fstatSync(descriptor);
    if (!found.isFIFO() && !found.isCharacterDevice()) return undefined;
    const { O_WRONLY, O_NONBLOCK, O_NOCTTY } = constants;
    return openSync(`/proc/self/fd/${descriptor}`, O_WRONLY | O_NONBLOCK | O_NOCTTY);
  } catch {
    return undefined;
  }
}

/** Blocks the thread. Only for flushing the last lines before the process exits. */
function pause(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}
