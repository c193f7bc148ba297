#!/usr/bin/env python3
"""Run job files on a real client agent and compare what became of them with what Nomad made of them.

  runs.py check   [--addr http://127.0.0.1:4646] [--dir CASES] [--only PREFIX] [--jobs 4] [--timeout 90] [-v]
  runs.py record  ...    (runs every case twice on the agent at ADDR; keeps the outcome where both runs agree)

A case is NAME.nomad.hcl, whose job is called NAME too, and NAME.json, its recorded outcome. README.md says which
agent a run needs and which directives a case can hold. Standard library only. Exit status 1 when a case differs.
"""
import argparse, base64, functools, glob, json, os, re, time
import rig
from agent import Agent, Trouble, quoted
from outcome import difference, event, lines, normalise, pretty, reworded, timeless, without
from rig.wait import attempts, within

HERE = os.path.dirname(os.path.abspath(__file__))
ENDED = ("complete", "failed", "lost")
# Now and then Nomad stumbles over its own helper processes; such a run says nothing about the job.
STUMBLE = re.compile("error waiting on process|failed to launch docker logger")
INNER = re.compile(r"executor\.out|\.nomad-mount|.*\.fifo")  # files that Nomad keeps beside the task's for itself
CALM, WAITING = 1.2, 8  # seconds without a change after which a job has settled, and one that waits for something


class Case:
    """One job file with its directives, run once. A method `do_x` carries out the directive `x`."""

    def __init__(self, agent, path, timeout):
        self.agent, self.timeout, self.text = agent, timeout, open(path, encoding="utf-8").read()
        self.name = os.path.basename(path).removesuffix(".nomad.hcl")
        self.before, self.then, self.ignored, self.names = (re.findall(f"^# {kind}: (.*)$", self.text, re.M) for kind in ("before", "then", "ignore", "names"))
        self.answers, self.variables, self.outcome = [], set(), {}

    def run(self):
        self.clean()
        for part in (self.follow, self.collect):
            try:
                part()
            except Exception as e:  # whatever goes wrong is a finding about this case and must not end the others
                self.outcome.setdefault("stopped", str(e) if isinstance(e, Trouble) else f"{type(e).__name__}: {e}")
        self.clean()
        return without(normalise(self.outcome), self.ignored)

    def follow(self):
        """Register the job, with the directives before and after."""
        for directive in self.before:
            self.do(directive)
        self.register()
        for directive in self.then:
            answer = self.do(directive)
            if answer is not None:
                self.answers.append({directive: answer})

    def do(self, directive):
        verb, _, rest = directive.partition(" ")
        if not hasattr(self, "do_" + verb):
            raise Trouble(f"there is no directive {verb!r}")
        return getattr(self, "do_" + verb)(rest)

    def do_variable(self, rest):
        path, *pairs = rest.split()
        self.variables.add(path)
        self.agent.must("PUT", f"/v1/var/{path}", {"Path": path, "Items": dict(pair.split("=", 1) for pair in pairs)})

    def do_wait(self, rest):
        time.sleep(float(rest.rstrip("s")))

    def do_settle(self, _):
        self.settle()

    def do_until(self, rest):
        subject, text = rest.split(" ", 1)
        if not within(self.timeout, lambda: text in self.seen(subject), tolerated=()):
            raise Trouble(f"waited {self.timeout:g} s until {rest}")

    def do_update(self, rest):
        old, new = rest.split(" => ")
        self.text = re.sub(r"^(?!#).*$", lambda line: line.group(0).replace(old, new), self.text, flags=re.M)
        self.register()

    def do_stop(self, _):
        self.agent.must("DELETE", f"/v1/job/{self.name}")
        self.settle()

    def do_dispatch(self, rest):
        words = rest.split()
        payload = " ".join(w for w in words if "=" not in w)
        body = {"Meta": dict(w.split("=", 1) for w in words if "=" in w), "Payload": base64.b64encode(payload.encode()).decode()}
        status, answer = self.agent.call("PUT", f"/v1/job/{self.name}/dispatch", body)
        if status != 200:
            return {"status": status, "error": answer}
        self.settle()

    def do_restart(self, task):
        alloc = self.allocation(task)["ID"]
        self.agent.must("PUT", f"/v1/client/allocation/{alloc}/restart", {"TaskName": task} if task else {"AllTasks": True})
        self.settle()

    def do_signal(self, rest):
        task, signal = rest.split()
        self.agent.must("PUT", f"/v1/client/allocation/{self.allocation(task)['ID']}/signal", {"Task": task, "Signal": signal})
        self.settle()

    def do_exec(self, rest):
        task, command = rest.split(" ", 1)
        words = ["sh", "-c", command[6:]] if command.startswith("sh -c ") else command.split()
        code, out, err = self.agent.execute(self.allocation(task)["ID"], task, words)
        return {"exit": code, "stdout": lines(out), "stderr": lines(err)}

    def do_cat(self, path):
        status, answer = self.agent.call("GET", f"/v1/client/fs/cat/{self.allocation()['ID']}?path={path}")
        return lines(answer) if status == 200 else {"status": status, "error": answer}

    def do_ls(self, path):
        status, answer = self.agent.call("GET", f"/v1/client/fs/ls/{self.allocation()['ID']}?path={path}")
        return sorted(f"{f['FileMode']} {f['Name']}" for f in answer if not INNER.fullmatch(f["Name"])) if status == 200 else {"status": status, "error": answer}

    def do_http(self, path):
        return timeless(self.agent.must("GET", path.replace("{alloc}", self.allocation()["ID"]) if "{alloc}" in path else path))

    def register(self):
        job = self.agent.must("POST", "/v1/jobs/parse", {"JobHCL": self.text, "Canonicalize": False})
        if job["ID"] != self.name:
            raise Trouble(f"the job is called {job['ID']!r}, not as its file")
        self.batch = job.get("Type") in ("batch", "sysbatch")
        self.agent.must("PUT", "/v1/jobs", {"Job": job})
        if not job.get("ParameterizedJob"):
            self.settle()

    def jobs(self):
        """The ids of the job and of what was dispatched from it."""
        found = [j["ID"] for j in self.agent.get(f"/v1/jobs?prefix={self.name}")]
        return sorted(j for j in found if j == self.name or j.startswith(self.name + "/"))

    def of_jobs(self, what):
        """The allocations or evaluations of all of them."""
        return [x for job in self.jobs() for x in self.agent.get(f"/v1/job/{quoted(job)}/{what}") or []]

    def allocations(self):
        return sorted(self.of_jobs("allocations"), key=lambda a: (a["Name"], a["CreateIndex"], a["CreateTime"]))

    def allocation(self, task=""):
        """The newest allocation, or the newest that has the task."""
        for a in reversed(self.allocations()):
            if not task or task in (a["TaskStates"] or {}):
                return a
        raise Trouble(f"there is no allocation with the task {task!r}" if task else "there is no allocation")

    def settle(self):
        """Wait until nothing changes any more: a batch job has ended, a service runs, or either waits for something."""
        seen, since = None, time.time()
        for _ in attempts(self.timeout):
            allocs = self.allocations()
            now = [(a["ID"], a["ClientStatus"], a["DesiredStatus"], a["TaskStates"]) for a in allocs]
            # A failed allocation may be replaced later; such an evaluation says until when it waits.
            undecided = any(e["Status"] == "pending" and (e.get("WaitUntil") or "0001").startswith("0001") for e in self.of_jobs("evaluations"))
            if now != seen or undecided:
                seen, since = now, time.time()
            if time.time() - since > self.patience([a for a in allocs if a["ClientStatus"] not in ENDED]):
                return
        raise Trouble(f"did not settle within {self.timeout:g} s")

    def patience(self, going):
        """How many seconds without a change mean that these allocations have settled."""
        tasks = [t for a in going for t in (a["TaskStates"] or {}).values()]
        if any((t["Events"] or [{"Type": ""}])[-1]["Type"] in ("Template", "Restarting") for t in tasks):
            return WAITING
        if going and (self.batch or any(a["ClientStatus"] == "pending" or a["DesiredStatus"] == "stop" for a in going)):
            return self.timeout
        return WAITING if any(t["State"] == "pending" for t in tasks) else CALM

    def seen(self, subject):
        """What `until` looks at: the content of a file, or the events and the output of a task."""
        if "/" in subject:
            return str(self.agent.get(f"/v1/client/fs/cat/{self.allocation()['ID']}?path={subject}"))
        a = self.allocation(subject)
        return "\n".join(event(e) for e in a["TaskStates"][subject]["Events"] or []) + self.log(a["ID"], subject, "stdout")

    def log(self, alloc, task, kind):
        status, text = self.agent.call("GET", f"/v1/client/fs/logs/{alloc}?task={task}&type={kind}&plain=true")
        return text if status == 200 else ""

    def collect(self):
        """Put into the outcome what became of every allocation, and why there are none where there are none."""
        groups, unplaced = {}, {}
        for a in self.allocations():
            tasks = {name: {"state": t["State"], "failed": t["Failed"], "restarts": t["Restarts"], "events": [event(e) for e in t["Events"] or []],
                            **{kind: lines(self.log(a["ID"], name, kind)) for kind in ("stdout", "stderr")}}
                     for name, t in sorted((a["TaskStates"] or {}).items())}
            groups.setdefault(a["Name"].rpartition(".")[2], []).append(
                {"status": a["ClientStatus"], "description": a["ClientDescription"], "desired": a["DesiredStatus"], "tasks": tasks})
        for e in self.of_jobs("evaluations"):
            for group, why in (e.get("FailedTGAllocs") or {}).items():
                unplaced[group] = {k: why[k] for k in ("ConstraintFiltered", "ClassExhausted", "DimensionExhausted") if why.get(k)}
        self.outcome.update({"allocations": groups, "unplaced": unplaced, "answers": self.answers})

    def clean(self):
        """Remove the job and its variables, and wait until its tasks have ended."""
        jobs = self.jobs()
        for job in jobs:
            self.agent.call("DELETE", f"/v1/job/{quoted(job)}?purge=true")
        for path in self.variables:
            self.agent.call("DELETE", f"/v1/var/{path}")
        within(40, lambda: all(a["ClientStatus"] in ENDED for job in jobs for a in self.agent.get(f"/v1/job/{quoted(job)}/allocations") or []), tolerated=())


def run(case):
    """The outcome of a case, of another run where the agent stumbled."""
    for _ in range(4):
        outcome = case().run()
        if not STUMBLE.search(json.dumps(outcome)):
            break
    return outcome


def attempt(mode, agent, path, timeout):
    """Run a case; answers what is wrong with it, line by line."""
    def case():
        return Case(agent, path, timeout)

    recorded = path.removesuffix(".nomad.hcl") + ".json"
    if mode == "check":
        if not os.path.exists(recorded):
            return ["  has no recording"]
        want = json.load(open(recorded, encoding="utf-8"))
        return difference(want, reworded(want, run(case), case().names))
    outcome = run(case)
    wrong = difference(outcome, run(case))
    if not wrong:
        with open(recorded, "w", encoding="utf-8") as f:
            f.write(pretty(outcome) + "\n")
    return wrong


def judge(options, agent, path, _clean_up):
    wrong = attempt(options.mode, agent, path, options.timeout)
    if wrong:
        brief = [line[:240] for line in wrong[:30]] + ["  ... (-v shows all)"] * (len(wrong) > 30)
        raise rig.Failure("\n".join(wrong if options.verbose else brief))


def main():
    p = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("mode", choices=["check", "record"])
    p.add_argument("--addr", default=os.environ.get("NOMAD_ADDR", "http://127.0.0.1:4646"))
    p.add_argument("--dir", default=os.path.join(HERE, "cases"))
    p.add_argument("--only", default="", metavar="PREFIX")
    p.add_argument("--jobs", type=int, default=4, help="cases at the same time")
    p.add_argument("--timeout", type=float, default=90, help="seconds a job may take to settle")
    p.add_argument("-v", "--verbose", action="store_true", help="show differences in full")
    a = p.parse_args()
    agent = Agent(a.addr)
    try:
        agent.get("/v1/status/leader")
    except OSError as e:
        raise SystemExit(f"no agent answers at {a.addr}: {e}")
    paths = sorted(glob.glob(os.path.join(a.dir, "*.nomad.hcl")))
    cases = {os.path.basename(path).removesuffix(".nomad.hcl"): functools.partial(judge, a, agent, path) for path in paths}
    rig.main(cases, [a.only + "*"], jobs=a.jobs)


if __name__ == "__main__":
    main()
