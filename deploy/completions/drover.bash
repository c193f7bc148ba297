# shellcheck shell=bash
# The program completes its own command line, which bash passes in COMP_LINE.
complete -C drover drover
