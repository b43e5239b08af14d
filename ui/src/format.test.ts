import { describe, expect, it } from "vitest";
import { ago, block, duration, fullTime, oneLine, readable } from "./format.ts";

describe("untrusted text", () => {
  it("shows escape sequences as text", () => {
    expect(oneLine("\u001b[31mred\u0007")).toBe("\\u001b[31mred\\u0007");
  });

  it("escapes characters that change the text direction", () => {
    expect(oneLine("a\u202eb\u200bc\ufeff")).toBe("a\\u202eb\\u200bc\\ufeff");
  });

  it("replaces line breaks in single-line text", () => {
    expect(oneLine("a\nb\tc")).toBe("a⏎b c");
    expect(block("a\nb")).toBe("a\nb");
  });

  it("truncates a megabyte", () => {
    const shown = oneLine("x".repeat(1_048_576), 10);

    expect(shown).toBe("xxxxxxxxxx… (1,048,576 characters)");
  });
});

describe("time", () => {
  const now = Date.parse("2026-11-30T12:00:00Z");

  it.each([
    ["2026-11-30T11:59:55Z", "just now"],
    ["2026-11-30T11:59:15Z", "45 s ago"],
    ["2026-11-30T11:56:00Z", "4 min ago"],
    ["2026-11-30T09:00:00Z", "3 h ago"],
    ["2026-11-27T12:00:00Z", "3 d ago"],
    ["yesterday", "at an unknown time"],
  ])("formats %s as %s", (at, words) => {
    expect(ago(at, now)).toBe(words);
  });

  it.each([
    [12_000, "12 s"],
    [240_000, "4 min"],
    [12_000_000, "3 h 20 min"],
    [7_200_000, "2 h"],
    [600_000_000, "6 d"],
  ])("formats %d ms as %s", (ms, words) => {
    expect(duration(ms)).toBe(words);
  });
});

describe("a message of Keelson", () => {
  it("has local times and plain names", () => {
    const at = "2026-11-30T10:00:00.000Z";

    expect(readable(`paused by alice, as claimed until ${at}: leak`)).toBe(
      `paused by alice until ${fullTime(at)}: leak`,
    );
    expect(fullTime(at)).not.toMatch(/T\d|Z$/);
  });
});
