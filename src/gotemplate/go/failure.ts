import { KeelsonError } from "../../errors/index.ts";

/** A Go function's error or panic, with Go's text. The evaluator adds the position. */
export function failure(message: string): KeelsonError {
  return new KeelsonError("InvalidTemplate", message);
}

/** The error for an out-of-bounds slice expression, with the Go runtime's message. */
export function boundsFailure(bounds: string): KeelsonError {
  return failure(`runtime error: slice bounds out of range [${bounds}]`);
}

/** The panic of reflect.TypeOf(nil).Kind(), which sprig's list functions raise for nil. */
export function nilDereference(): KeelsonError {
  return failure("runtime error: invalid memory address or nil pointer dereference");
}
