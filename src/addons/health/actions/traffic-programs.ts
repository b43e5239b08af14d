// The two programs of a traffic test. They run on the Node.js of Keelson's image, and get their settings as variables.

export const TRAFFIC_PORT = 8080;

/** Answers each connection with `TOKEN`. Without `HOST`, it listens on all addresses of its Pod. */
export const SERVER: string = `
const { HOST, PORT, TOKEN } = process.env;
require("node:net").createServer((socket) => socket.on("error", () => {}).end(TOKEN)).listen(Number(PORT), HOST);
`;

/**
 * Tries each host of the JSON object `HOSTS` until it has answered with `TOKEN`, for up to `SECONDS`. Then it writes the keys of
 * those that have answered to the file `RESULT`, from which the kubelet copies them into the Pod's status.
 */
export const CLIENT: string = `
const { HOSTS, PORT, TOKEN, SECONDS, RESULT } = process.env;
const hosts = Object.entries(JSON.parse(HOSTS));
const reached = new Set();
function end() {
  require("node:fs").writeFileSync(RESULT, JSON.stringify([...reached]));
  process.exit(0);
}
function attempt(way, host) {
  let answer = "";
  const socket = require("node:net").connect({ host, port: Number(PORT), timeout: 2000 });
  socket.on("data", (data) => (answer += data)).on("timeout", () => socket.destroy()).on("error", () => {});
  socket.on("close", () => {
    if (answer !== TOKEN) setTimeout(attempt, 500, way, host);
    else if (reached.add(way).size === hosts.length) end();
  });
}
for (const [way, host] of hosts) attempt(way, host);
setTimeout(end, 1000 * Number(SECONDS));
`;
