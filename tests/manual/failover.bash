# shellcheck shell=bash
# The guide's cluster also serves the checks of tests/compose, which would otherwise need one of their own.
. tests/compose/checks.bash

with_the_whole_cluster() { servers_explain_alike example; }
at_the_end() { nothing_is_left; }
