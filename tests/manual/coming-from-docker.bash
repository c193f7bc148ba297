# shellcheck shell=bash
# The checks after docs/start/coming-from-docker.md: its recipes are valid, and the agent has left no container.

# Each `hcl` block of the page is a whole task, group or job, and passes without a warning.
the_recipes_are_valid() {
    local file
    echo MODE=live >.env
    awk '/^```hcl$/ { getline; file = "recipe-at-line-" NR ".hcl"; is_part = $1 != "job"
                      if (is_part) print "job \"example\" {" >file }
         /^```$/ { if (file && is_part) print "}" >file; file = "" }
         file { print >file }' "$CHECKOUT/docs/start/coming-from-docker.md" || return
    for file in app.nomad.hcl recipe-*.hcl; do drover job validate -strict "$file" || return; done
}

at_the_end() { the_recipes_are_valid && ! docker ps --all --format '{{.Names}} {{.Image}} {{.Status}}' 2>/dev/null | grep .; }
