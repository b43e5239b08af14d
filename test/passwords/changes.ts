// Draws charts, and the changes that users and chart authors make to them.
import type { Random } from "../random.ts";
import { type Chart, FORMS, type Group, LAYOUTS, type Place, SOURCES } from "./charts.ts";

const NAMES = ["alice", "bob", "carol", "dave", "erin", "frank", "grace", "heidi", "ivan", "judy"];
const OBJECTS = ["db", "auth", "app"];
const keysOf = <T extends object>(record: T) => Object.keys(record) as (keyof T)[];
/** One run of bcrypt takes as long as Helm does. */
const COPY_FORMS = keysOf(FORMS).flatMap((form) =>
  Array<typeof form>(form === "bcrypt" ? 1 : form === "plain" ? 30 : 5).fill(form),
);

/** Gives every owner, place and text a name that the history has not had. */
export class Draws {
  readonly random: Random;
  #count = 0;

  constructor(random: Random) {
    this.random = random;
  }

  id(prefix: string): string {
    this.#count += 1;
    return `${prefix}${this.#count}`;
  }

  user(): string {
    return this.id(this.random.pick(NAMES));
  }

  place(form: Place["form"] = this.random.pick(COPY_FORMS)): Place {
    const { random } = this;
    return {
      id: this.id("p"),
      layout: random.pick(keysOf(LAYOUTS)),
      form,
      object: random.pick(OBJECTS),
      host: this.id("host"),
    };
  }

  group(): Group {
    const { random } = this;
    const id = this.id("g");
    return {
      id,
      users: Array.from({ length: random.pick([1, 1, 2, 3]) }, () => this.user()),
      source: random.pick(keysOf(SOURCES)),
      loop: random.pick(["list", "list", "list", "list", "keys", "values"]),
      usesHelper: random.pick([false, true]),
      lookup: random.pick([undefined, undefined, undefined, undefined, `${id}-live`]),
      places: [this.place("plain"), ...Array.from({ length: random.pick([0, 0, 1, 2]) }, () => this.place())],
    };
  }

  chart(): Chart {
    const groups = Array.from({ length: this.random.pick([1, 2, 3]) }, () => this.group());
    return {
      groups,
      note: this.id("note"),
      host: "first.test",
      hasExtras: this.random.pick([false, false, false, true]),
    };
  }
}

type Edit = (chart: Chart, draws: Draws) => Chart;

const inGroup =
  (edit: (group: Group, draws: Draws) => Partial<Group>): Edit =>
  (chart, draws) => {
    const group = draws.random.pick(chart.groups);
    return {
      ...chart,
      groups: chart.groups.map((each) => (each === group ? { ...each, ...edit(each, draws) } : each)),
    };
  };

const inPlace = (edit: (place: Place, draws: Draws) => Partial<Place>): Edit =>
  inGroup(({ places }, draws) => {
    const place = draws.random.pick(places);
    return { places: places.map((each) => (each === place ? { ...each, ...edit(each, draws) } : each)) };
  });

const without = <T>(items: readonly T[], item: T): readonly T[] => items.filter((each) => each !== item);

/** The edits of a chart or of its values, by name. */
export const EDITS: Readonly<Record<string, Edit>> = {
  unrelated: (chart) => chart,
  "text around a value": (chart, draws) => ({
    ...inPlace(() => ({ host: draws.id("host") }))(chart, draws),
    host: `${chart.note}.test`,
  }),
  "append a user": inGroup(({ users }, draws) => ({ users: [...users, draws.user()] })),
  "insert a user": inGroup(({ users }, draws) => ({
    users: users.toSpliced(users.indexOf(draws.random.pick(users)), 0, draws.user()),
  })),
  "remove a user": inGroup(({ users }, { random }) =>
    users.length > 1 ? { users: without(users, random.pick(users)) } : {},
  ),
  "reorder the users": inGroup(({ users }) => ({ users: [...users.slice(1), ...users.slice(0, 1)] })),
  "replace a user": inGroup(({ users }, draws) => ({
    users: users.with(users.indexOf(draws.random.pick(users)), draws.user()),
  })),
  "rename an object": (chart, draws) => {
    const { object } = draws.random.pick(chart.groups.flatMap(({ places }) => places));
    const name = draws.id("renamed");
    const renamed = (place: Place): Place => (place.object === object ? { ...place, object: name } : place);
    return { ...chart, groups: chart.groups.map((group) => ({ ...group, places: group.places.map(renamed) })) };
  },
  "rename a looked-up Secret": inGroup(({ lookup }, draws) => ({ lookup: lookup && draws.id("live") })),
  "split an object": inPlace((_, draws) => ({ object: draws.id("part") })),
  "move a value": inPlace(({ form }, draws) => draws.place(form)),
  "add a copy": inGroup(({ places }, draws) => ({ places: [...places, draws.place()] })),
  "remove a copy": inGroup(({ places }, { random }) =>
    places.length > 1 ? { places: without(places, random.pick(places.slice(1))) } : {},
  ),
  "change a copy's form": inGroup(({ places }, { random }) =>
    places.length > 1 ? { places: places.with(-1, { ...places.at(-1)!, form: random.pick(COPY_FORMS) }) } : {},
  ),
  "a new password first": (chart, draws) => ({ ...chart, groups: [draws.group(), ...chart.groups] }),
  "drop a password": (chart, { random }) =>
    chart.groups.length > 1 ? { ...chart, groups: without(chart.groups, random.pick(chart.groups)) } : chart,
  "start to look up": inGroup(({ lookup }, draws) => ({ lookup: lookup ?? draws.id("live") })),
};

/** Edits that one upgrade can combine, because no value disappears in it, or none appears. */
export const COMBINED: readonly (readonly string[])[] = [
  ["unrelated", "append a user", "append a user"],
  ["text around a value", "append a user", "insert a user", "reorder the users", "a new password first"],
  ["text around a value", "remove a user", "reorder the users", "remove a copy", "drop a password", "rename an object"],
];
