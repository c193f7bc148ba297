#!/usr/bin/env python3
"""The Debian package on a node with systemd and cgroups v2, in a virtual machine whose server runs outside of it.

Usage: tests/machine/systemd/run.py PATH/TO/drover [CASE...]

It needs root, qemu-system-x86, e2fsprogs, ssh, dpkg, and what tests/rig/debian-root needs. DROVER_ACCEL=tcg emulates
the processor, for machines whose /dev/kvm boots no kernel.
"""

import sys
from pathlib import Path

import cases_limits
import cases_unit
import rig
from node import CHECKOUT, start
from rig.machines import isolate, run

# The last four end tasks that the others need.
CASES = [
    cases_unit.an_idle_node_leaves_podman_alone,
    cases_limits.tasks_have_their_limits,
    cases_limits.the_drivers_share_the_processor_by_their_cpu,
    cases_limits.statistics_are_the_kernels,
    cases_limits.alloc_exec_runs_within_the_task,
    cases_limits.a_task_over_its_memory_is_killed,
    cases_unit.the_unit_has_its_settings,
    cases_unit.tasks_outlive_the_agent,
    cases_unit.needrestart_leaves_the_agent_alone,
    cases_unit.tasks_stop_in_order_at_a_reboot,
    cases_limits.an_old_oom_kill_is_not_blamed_for_a_restart_of_docker,
    cases_limits.limits_outlast_the_last_container,
    cases_unit.a_reset_needs_no_podman,
]

if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    # The first call of this downloads packages, which no namespace of the rig can.
    root = Path(run(CHECKOUT / "tests/rig/debian-root").strip())
    scratch = isolate()
    rig.main(CASES, sys.argv[2:], world=lambda clean_up: start(clean_up, scratch, root, Path(sys.argv[1]).resolve()))
