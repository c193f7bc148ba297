"""A steady trickle of writes."""

import collections
import itertools

from basics import now, sleep, spawn


class Writer:
    """Writes four small variables a second, to the given servers in turn, until `stop`."""

    def __init__(self, servers):
        self.began, self.good, self.took, self.errors, self.going = now(), [], [], collections.Counter(), True

        def one(server, number):
            sent = now()
            status, answer = server.put("tick/%d" % number, timeout=10)
            if self.going and status == 200:
                self.good.append(now())
                self.took.append(now() - sent)
            elif self.going:
                self.errors["%s %s" % (status, str(answer)[:70])] += 1

        def run():
            for number in range(400):
                if not self.going:
                    return
                spawn(lambda number=number: one(servers[number % len(servers)], number))
                sleep(0.25)

        spawn(run)

    def stop(self):
        self.going = False
        times = [self.began, *sorted(self.good), now()]
        self.pause = max(b - a for a, b in itertools.pairwise(times))
        self.failed = sum(self.errors.values())
        took = sorted(self.took) or [0]
        self.text = "%d writes done (median %.0f ms, slowest %.1f s), %d failed, longest pause %.1f s" % (
            len(self.good),
            took[len(took) // 2] * 1000,
            took[-1],
            self.failed,
            self.pause,
        )
        if self.errors:
            self.text += " [%s]" % self.errors.most_common(1)[0][0]
        return self
