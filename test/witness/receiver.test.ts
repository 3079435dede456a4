import { once } from "node:events";
import { createServer, type Socket } from "node:net";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import type { OsUser } from "../../src/platform/os_user.js";
import { Frames, failure, frame, table } from "../../src/witness/frames.js";
import { Receiver } from "../../src/witness/receiver.js";
import { WalLog } from "../../src/witness/wal_log.js";
import { tempDir } from "../temp_dir.js";

const AS_OURSELVES: OsUser = { name: "tester", uid: 0, gid: 0, drop: false };

/** A fake leader that accepts any login and responds only to the commands in `answers`, keyed by first word. */
async function leader(answers: Readonly<Record<string, Buffer>>) {
  const asked: string[] = [];
  const server = createServer((socket: Socket) => {
    const frames = new Frames(socket, (letter, body) => {
      if (letter === "") {
        frames.letters();
        socket.write(Buffer.concat([frame("R", Buffer.alloc(4)), frame("Z", Buffer.from("I"))]));
      } else if (letter === "Q") {
        const [word = ""] = body.toString().split(/[ \0]/);
        asked.push(word);
        server.emit("asked");
        const answer = answers[word];
        if (answer !== undefined) socket.write(answer);
      } else if (letter === "d") server.emit("reported");
    });
    socket.on("error", () => undefined);
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => void server.close());
  const address = server.address();
  const port = typeof address === "object" && address !== null ? address.port : 0;
  return { asked, port, server };
}

async function receiverOf(port: number): Promise<Receiver> {
  const log = await WalLog.begin(join(await tempDir(), "wal"), AS_OURSELVES, {
    systemIdentifier: "1",
    segmentBytes: 2 ** 20,
    serverVersion: "15",
    from: 2n ** 20n,
    history: { timeline: 2n, ancestors: [] },
  });
  const options = {
    self: "n3",
    incarnation: "i-n3",
    dir: log.dir,
    user: AS_OURSELVES,
    listen: { host: "127.0.0.1", port: 0 },
    replicationUser: "quorate_replication",
    password: () => "secret",
    placeOf: () => ({ host: "127.0.0.1", port, known: null }),
    lowestCopy: () => null,
    streamingCopies: () => [],
    keepBytes: 0,
    holdRoom: () => Promise.resolve(),
    report: () => undefined,
    troubles: () => undefined,
    warn: () => undefined,
  };
  return new Receiver(options, log, "n1", 2n);
}

it("is not streaming if the leader has removed the WAL, although each stream starts", async () => {
  const answers: Record<string, Buffer> = {
    IDENTIFY_SYSTEM: table(["systemid"], ["1"], "IDENTIFY_SYSTEM"),
    START_REPLICATION: Buffer.concat([frame("W", Buffer.alloc(3)), failure("58P01", "removed")]),
  };
  const { port, server, asked } = await leader(answers);
  const receiver = await receiverOf(port);
  while (asked.length < 3) await once(server, "asked");
  answers.START_REPLICATION = frame("W", Buffer.alloc(3));
  while (asked.length < 4) await once(server, "asked");
  await once(server, "reported");
  expect(receiver.streaming).toBe(false);
  await receiver.end();
});

describe("a witness whose leader is unresponsive", () => {
  it("stops replication for an election without a response from the leader", async () => {
    const { port, server, asked } = await leader({});
    const receiver = await receiverOf(port);
    await once(server, "asked");
    await receiver.end();
    expect(asked).toEqual(["IDENTIFY_SYSTEM"]);
  });

  it("reconnects when no more data arrives", async () => {
    const { port, server, asked } = await leader({
      IDENTIFY_SYSTEM: table(["systemid"], ["1"], "IDENTIFY_SYSTEM"),
      START_REPLICATION: frame("W", Buffer.alloc(3)),
    });
    const receiver = await receiverOf(port);
    while (asked.length < 4) await once(server, "asked");
    expect(asked.slice(2)).toEqual(["IDENTIFY_SYSTEM", "START_REPLICATION"]);
    await receiver.end();
  }, 30_000);
});
