/** A failure of the test fixture, as opposed to the code under test. */
export class FixtureError extends Error {
  override readonly name = "FixtureError";
}
