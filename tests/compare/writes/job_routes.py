"""The write routes of jobs, deployments, evaluations and allocations, with a trial for each field."""

from . import job_stocks as stocks
from .excuses import OWN, READS
from .job_stocks import SOURCE, job
from .regions import FAR, HOME
from .table import TOKEN, Route, Stock, Trial, each

NAME, WRONG_ID = "@name@", "00000000-0000-4000-8000-000000000000"
CHANGED = job(count=2, cpu=30)
# Neither program has a policy to override here, but both want a further right for it.
OVERRIDE = Trial({"PolicyOverride": True}, {TOKEN: "@writer@"})
HCL = 'variable "kind" { default = "batch" }\njob "parsed" { type = var.kind }'

FAR_JOB = {"Job": CHANGED | {"Namespace": FAR.namespace, "Region": FAR.region}}
# A job has a namespace and a region of its own, beside those of the body and of the query.
JOB_TRIALS = [
    Trial({"Job": job(count=-1)}),
    *(
        Trial({key: value}, FAR_JOB, must_change=False)
        for name, value in (("Namespace", HOME.namespace), ("Region", HOME.region))
        for key in (name, f"?{name.lower()}")
    ),
    Trial(FAR_JOB, must_change=False),
    Trial({"SecretID": "@root@"}, {TOKEN: ""}, must_change=False),
]
REGISTRATION = [
    *JOB_TRIALS,
    OVERRIDE,
    *each({"EnforceIndex": True, "EvalPriority": 77, "PreserveCounts": True, "PreserveResources": True}),
    Trial({"Submission": SOURCE}),
    Trial({"JobModifyIndex": "@index@"}, {"EnforceIndex": True}),
]

JOBS = [
    *(
        Route(name, stocks.SUBMITTED, {"Job": CHANGED}, REGISTRATION, {"Accept": OWN, "Force": OWN, "?attach": OWN})
        for name in ("PUT /v1/jobs", "PUT /v1/job/{job}")
    ),
    Route(
        "PUT /v1/job/{job}/plan",
        stocks.JOB,
        {"Job": CHANGED, "Diff": True},
        [*JOB_TRIALS, OVERRIDE, Trial({"Diff": False})],
        {"Force": OWN},
    ),
    Route("PUT /v1/validate/job", Stock(), {"Job": CHANGED}, JOB_TRIALS),
    Route(
        "PUT /v1/jobs/parse",
        Stock(),
        {"JobHCL": HCL},
        [
            *each({"JobHCL": 'job "another" {}', "Canonicalize": True, "Variables": 'kind = "system"'}),
            Trial({"hclv1": True}, must_change=False),
        ],
        {"VariableFlags": OWN},
    ),
    Route(
        "POST /v1/jobs/statuses",
        stocks.TWO_JOBS,
        {"Jobs": [{"ID": NAME}, {"ID": "@name@-newer"}]},
        [
            *each({"Jobs": [{"ID": NAME, "Namespace": FAR.namespace}], "?filter": "Stop == true"}),
            *each({"?per_page": 1, "?reverse": "true", "?next_token": "@index@"}),
            Trial({"IncludeChildren": True}, {"Jobs": [{"ID": "@child@"}]}, stocks.PARENT),
            Trial({"?prefix": "none"}, must_change=False),
        ],
        READS,
    ),
    Route(
        "DELETE /v1/job/{job}",
        stocks.JOB,
        {},
        [
            *each({"?purge": "true", "?eval_priority": 77, "?global": "maybe"}),
            Trial({"?no_shutdown_delay": "true"}, stock=stocks.ALLOCATION),
        ],
    ),
    Route(
        "PUT /v1/job/{job}/dispatch",
        stocks.PARAMETERIZED,
        {},
        each(
            {"JobID": "another", "Payload": "aGk=", "Meta": {"key": "value"}, "IdPrefixTemplate": "p", "Priority": 77}
        ),
        {"?attach": OWN},
    ),
    # The body is the payload, so no field of it may count.
    Route("PUT /v1/job/{job}/dispatch/payload", stocks.PARAMETERIZED),
    Route("PUT /v1/job/{job}/periodic/force", stocks.PERIODIC),
    Route(
        "PUT /v1/job/{job}/revert",
        stocks.VERSIONS,
        {"JobID": NAME},
        [
            *each({"JobID": "another", "JobVersion": 1, "EnforcePriorVersion": 1}),
            Trial({"TaggedVersion": NAME}, stock=stocks.TAGGED),
            *(Trial({key: "secret"}, must_change=False) for key in ("ConsulToken", "VaultToken")),
        ],
        {"Accept": OWN, "PreviousRelease": OWN},
    ),
    Route(
        "PUT /v1/job/{job}/stable",
        stocks.VERSIONS,
        {"JobID": NAME, "JobVersion": 2, "Stable": True},
        each({"JobID": "another", "JobVersion": 1, "Stable": False}),
    ),
    Route(
        "PUT /v1/job/{job}/evaluate",
        stocks.JOB,
        {"JobID": NAME},
        [Trial({"JobID": "another"}), Trial({"EvalOptions": {"ForceReschedule": True}}, stock=stocks.FAILED)],
    ),
    Route(
        "PUT /v1/job/{job}/scale",
        stocks.SCALED,
        {"Count": 2, "Target": {"Group": "g"}},
        [
            *each({"Count": 3, "Target": {"Group": "none"}, "Message": "why", "Meta": {"key": 1}, "JobModifyIndex": 1}),
            *each({"EnforceIndex": True, "Error": True}),
            Trial({"Error": True}, {"Count": None, "Message": "why"}),
            Trial({"JobModifyIndex": "@index@"}, {"EnforceIndex": True}),
            Trial({"Target": {"Group": "g", "Namespace": FAR.namespace}}),
            Trial({"Target": {"Group": "g", "Job": "another"}}),
            Trial(OVERRIDE.varied, OVERRIDE.beside, must_change=False),
        ],
    ),
    Route(
        "PUT /v1/job/{job}/versions/{tag}/tag",
        stocks.VERSIONS,
        {"Version": 0},
        [*each({"Version": 1, "Description": "why", "Latest": True}), Trial({"Version": None})],
    ),
    Route("DELETE /v1/job/{job}/versions/{tag}/tag", stocks.TAGGED),
]

DEPLOYMENT, WRONG_DEPLOYMENT = {"DeploymentID": "@deployment@"}, Trial({"DeploymentID": WRONG_ID})
SCHEDULING = [
    Route("PUT /v1/deployment/fail/{deployment}", stocks.DEPLOYMENT),
    Route(
        "PUT /v1/deployment/pause/{deployment}",
        stocks.DEPLOYMENT,
        DEPLOYMENT | {"Pause": True},
        [WRONG_DEPLOYMENT, Trial({"Pause": False})],
    ),
    Route(
        "PUT /v1/deployment/promote/{deployment}",
        stocks.CANARY,
        DEPLOYMENT | {"Groups": ["g"]},
        [WRONG_DEPLOYMENT, *each({"All": True, "Groups": ["h"]}, stock=stocks.CANARIES)],
    ),
    Route("PUT /v1/deployment/unblock/{deployment}", stocks.DEPLOYMENT, DEPLOYMENT, [WRONG_DEPLOYMENT]),
    Route(
        "PUT /v1/deployment/allocation-health/{deployment}",
        stocks.HEALTH,
        DEPLOYMENT | {"UnhealthyAllocationIDs": ["@alloc@"]},
        [
            WRONG_DEPLOYMENT,
            Trial({"UnhealthyAllocationIDs": []}),
            Trial({"HealthyAllocationIDs": ["@alloc@"]}, {"UnhealthyAllocationIDs": []}),
        ],
    ),
    Route(
        "DELETE /v1/evaluations",
        stocks.EVALUATION,
        {"EvalIDs": ["@eval@"]},
        [Trial({"EvalIDs": [WRONG_ID]}), Trial({"Filter": 'JobID == "@name@"'}, {"EvalIDs": None})],
    ),
    Route(
        "PUT /v1/allocation/{alloc}/stop",
        stocks.ALLOCATION,
        {},
        each({"?no_shutdown_delay": "true", "?reschedule": "true"}),
    ),
    Route(
        "PUT /v1/client/allocation/{alloc}/restart",
        stocks.TASK,
        {},
        each({"TaskName": "u", "AllTasks": True}, stock=stocks.TASKS),
    ),
    Route(
        "PUT /v1/client/allocation/{alloc}/signal",
        stocks.TASK,
        {"Signal": "SIGCONT"},
        [Trial({"Task": "none"}), Trial({"Signal": "SIGTERM"}, {"Signal": "SIGKILL"}, stocks.KILLED_TASK)],
    ),
    Route("PUT /v1/client/allocation/{alloc}/gc", stocks.ENDED),
    Route("DELETE /v1/service/{name}/{id}", stocks.SERVICE),
    Route(
        "PUT /v1/search",
        stocks.NAMED_AFTER_PLACE,
        {"Prefix": NAME, "Context": "jobs"},
        each({"Prefix": "none", "Context": "vars"}),
        READS,
    ),
    Route("PUT /v1/system/gc", stocks.DEAD),
    # It reads all jobs, and so runs among the first trials.
    Route("PUT /v1/system/reconcile/summaries", Stock(scheduled=True, single=True)),
]

ROUTES = JOBS + SCHEDULING
