// Forwards TCP connections from an address to the same port on loopback: forward.mjs PORT ADDRESS
import { connect, createServer } from "node:net";

const [port, address] = process.argv.slice(2);
const server = createServer((from) => {
  const to = connect(Number(port), "127.0.0.1");
  from.pipe(to).pipe(from);
  from.on("error", () => to.destroy());
  to.on("error", () => from.destroy());
});
server.listen(Number(port), address);
