//! Policies, and their rules as the API shows them parsed.

use model::acl::Attachment;
use model::wire::List;

use crate::shape::shape;

shape! {
    Policy {
        "CreateIndex" create_index: u64,
        "Description" description: String,
        "Hash" hash: String,
        "JobACL" job_acl: Option<JobAcl>,
        "ModifyIndex" modify_index: u64,
        "Name" name: String,
        "Rules" rules: String,
        "RulesJSON" rules_json: Option<ParsedRules>,
    }
    PolicyStub {
        "CreateIndex" create_index: u64,
        "Description" description: String,
        "Hash" hash: String,
        "JobACL" job_acl: Option<JobAcl>,
        "ModifyIndex" modify_index: u64,
        "Name" name: String,
    }
    /// The tasks that a policy is attached to.
    JobAcl {
        "Group" group: String,
        "JobID" job_id: String,
        "Namespace" namespace: String,
        "Task" task: String,
    }
    ParsedRules {
        "Agent" agent: Option<LevelRule>,
        "HostVolumes" host_volumes: List<NamedRule>,
        "Namespaces" namespaces: List<NamedRule>,
        "Node" node: Option<LevelRule>,
        "NodePools" node_pools: List<NamedRule>,
        "Operator" operator: Option<LevelRule>,
        "Plugin" plugin: Option<LevelRule>,
        "Quota" quota: Option<LevelRule>,
        "Raw" raw: String,
        "Sentinel" sentinel: Option<LevelRule>,
    }
    LevelRule { "Capabilities" capabilities: List<String>, "Policy" policy: String }
    NamedRule {
        "Capabilities" capabilities: List<String>,
        "Name" name: String,
        "Policy" policy: String,
        "Variables" variables: Option<VariableRules>,
    }
    VariableRules { "Paths" paths: Vec<PathRule> }
    PathRule { "Capabilities" capabilities: List<String>, "PathSpec" path_spec: String }
}

impl From<&model::acl::Policy> for PolicyStub {
    fn from(policy: &model::acl::Policy) -> Self {
        PolicyStub {
            name: policy.name.clone(),
            description: policy.description.clone(),
            job_acl: policy.attachment.clone().map(|Attachment { namespace, job_id, group, task }| JobAcl {
                namespace,
                job_id,
                group,
                task,
            }),
            hash: super::hash(&(&policy.name, &policy.description, &policy.rules, &policy.attachment)),
            create_index: policy.written.create_index,
            modify_index: policy.written.modify_index,
        }
    }
}
