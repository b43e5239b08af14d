import type { Fixture } from "../fixture.ts";
import type { Daemon } from "../keelson.ts";
import type { LiveView } from "../live-view.ts";
import type { Load } from "../load.ts";
import type { Settings } from "../options.ts";

/** A daemon that has converged, and its fixture. */
export interface Session {
  readonly fixture: Fixture;
  readonly daemon: Daemon;
  readonly view: LiveView;
  readonly load: Load;
  readonly settings: Settings;
}
