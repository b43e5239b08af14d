import { defineResource, Reflector } from "../../../kubernetes/client/index.ts";
import type { HealthPorts } from "./ports.ts";

const STORAGE_CLASSES = defineResource("storage.k8s.io/v1", "StorageClass", "storageclasses", { namespaced: false });
/** How long an iteration waits for the list. A later answer is reported as a change. */
const LIST_WITHIN_MS = 2_000;

/** Knows which StorageClasses bind a claim only for its first consumer. It watches them only while a claim is pending. */
export class StorageClasses {
  readonly #ports: Pick<HealthPorts, "client" | "clock" | "signal" | "onChange">;
  #watch: { readonly reflector: Reflector<boolean>; readonly stop: AbortController } | undefined;
  #obstacle: string | undefined;

  constructor(ports: Pick<HealthPorts, "client" | "clock" | "signal" | "onChange">) {
    this.#ports = ports;
  }

  get isWatched(): boolean {
    return this.#watch !== undefined;
  }

  /** Why the classes cannot be read, and what to do. */
  get obstacle(): string | undefined {
    return this.#obstacle;
  }

  /** False if the class does not exist or is not known. */
  waitsForConsumer(name: string): boolean {
    return this.#watch?.reflector.get({ namespace: "", name }) === true;
  }

  /** Starts or stops the watch. */
  async update(isNeeded: boolean): Promise<void> {
    if (isNeeded === this.isWatched) return;
    if (isNeeded) return this.#start();
    this.#watch?.stop.abort();
    this.#watch = undefined;
    this.#obstacle = undefined;
  }

  #start(): Promise<void> {
    const { client, clock, signal, onChange } = this.#ports;
    return new Promise((resolve) => {
      const cancel = clock.after(LIST_WITHIN_MS, resolve);
      const onAnswer = (): void => {
        cancel();
        resolve();
      };
      const stop = new AbortController();
      const reflector = new Reflector({
        client,
        clock,
        resource: STORAGE_CLASSES,
        project: ({ volumeBindingMode }) => volumeBindingMode === "WaitForFirstConsumer",
        onEvent: (event) => {
          if (event.kind === "synced") this.#obstacle = undefined;
          if (event.kind === "unavailable")
            this.#obstacle =
              event.error.code === "Forbidden"
                ? "grant Keelson list and watch on storageclasses.storage.k8s.io"
                : event.error.message;
          if (event.kind === "synced" || event.kind === "unavailable") onAnswer();
          onChange();
        },
      });
      this.#watch = { reflector, stop };
      reflector.run(AbortSignal.any([signal, stop.signal])).catch(onAnswer);
    });
  }
}
