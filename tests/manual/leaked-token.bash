# shellcheck shell=bash
# Registers the job that docs/operate/leaked-token.md finds, at another server, and checks that the token is refused.

the_token_is_used() {
    leaked=$(cat pipeline.token)
    sed s/hello/stranger/ hello.nomad.hcl | NOMAD_TOKEN=$leaked drover job run -address https://10.0.0.2:4646 -detach -
}

at_the_end() { ! NOMAD_TOKEN=$leaked drover job status && NOMAD_TOKEN=$(cat pipeline.token) the_job_ran_on; }
