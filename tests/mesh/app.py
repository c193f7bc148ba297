"""The one program of all tasks. The first line on a connection says what it wants."""

import hashlib
import json
import os
import random
import select
import signal
import socket
import sys
import threading
import time

folder, role, env = sys.argv[1], sys.argv[2], os.environ
job, alloc = env["NOMAD_JOB_ID"], env["NOMAD_ALLOC_ID"]


def note(kind, text):
    with open(f"{folder}/{job}.{kind}", "a") as file:
        file.write(text + "\n")


def call():
    try:
        with socket.create_connection(("127.0.0.1", 9000), 15) as link:
            link.sendall(b"WHO\n")
            return link.makefile().readline().strip() or "closed"
    except OSError as error:
        return repr(error)


def answer(link):
    stream, me = link.makefile("rb"), f"{job} {env['V']} {alloc} {link.getsockname()[1]}\n".encode()
    if "GREET" in env:
        link.sendall(me)
    words = stream.readline(300).decode("latin-1").split() or [""]
    note("heard", ascii(words))
    if words[0] == "WHO":
        link.sendall(me)
    elif words[0] == "ECHO":
        while data := stream.read1(65536):
            link.sendall(data)
    elif words[0] == "SUM":
        digest = hashlib.sha256()
        while data := stream.read1(65536):
            digest.update(data)
        time.sleep(1)
        link.sendall(digest.hexdigest().encode())
    elif words[0] == "SEND":
        for number in range(int(words[1])):
            link.sendall(random.Random(number).randbytes(1 << 20))
    elif words[0] == "GET":
        while stream.readline().strip():
            pass
        status = b"503 Sick" if os.path.exists(f"{folder}/{alloc}.sick") else b"200 OK"
        link.sendall(b"HTTP/1.1 %s\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s" % (status, len(me), me))


def serve(work, address, ports):
    def one(link):
        with link:
            try:
                work(link)
            except OSError:
                pass

    open_ones, (stop, wake) = [], os.pipe()
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: None)
    os.set_blocking(wake, False)
    signal.set_wakeup_fd(wake)
    listeners = [socket.create_server((address, int(port)), backlog=512) for port in ports]
    with open(f"{folder}/{alloc}.json", "w") as file:
        json.dump({"pid": os.getpid(), "env": dict(env)}, file)
    # At a signal, it takes no more connections and finishes those that it has.
    while (ready := select.select([stop, *listeners], [], [])[0]) != [stop]:
        for listener in set(ready) - {stop}:
            open_ones = [thread for thread in open_ones if thread.is_alive()]
            open_ones.append(threading.Thread(target=one, args=(listener.accept()[0],), daemon=True))
            open_ones[-1].start()
    for listener in listeners:
        listener.close()
    end = time.time() + 2
    for thread in open_ones:
        thread.join(max(0, end - time.time()))


if role == "call":
    time.sleep(int(env.get("WAIT", 0)))
    note("calls", call())
else:
    serve(answer, env.get("BIND", "127.0.0.1"), [8080, 8081])
    if "FAREWELL" in env:
        time.sleep(int(env["FAREWELL"]))
        note("calls", call())
