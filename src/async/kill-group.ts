/** Kills a child that was started with `detached`, and the processes that it has started. */
export function killGroup(leader: number | undefined): void {
  try {
    if (leader !== undefined) process.kill(-leader, "SIGKILL");
  } catch {
    // All its processes have ended.
  }
}
