# shellcheck shell=bash
# The check after docs/guides/containers.md: the agent has removed its containers from the page's engine, if it has one.

at_the_end() { ! docker ps --all --quiet 2>/dev/null | grep .; }
