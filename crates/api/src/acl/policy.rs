//! Policies, and their rules as the API shows them parsed.

use model::acl::Attachment;
use model::wire::List;

use crate::shape::shape;

shape! {
    /// A named set of permissions.
    Policy as "AclPolicy" {
        "CreateIndex" create_index: u64,
        "Description" description: String,
        "Hash" hash: String,
        /// The tasks whose identities get this policy, if any.
        "JobACL" job_acl: Option<JobAcl>,
        "ModifyIndex" modify_index: u64,
        /// The name of the policy.
        "Name" name: String,
        /// The rules, in HCL or JSON.
        "Rules" rules: String,
        /// The rules as the server has parsed them.
        "RulesJSON" rules_json: Option<ParsedRules>,
    }
    /// A policy in a list, without its rules.
    PolicyStub as "AclPolicyStub" like Policy {
        "CreateIndex" create_index: u64,
        "Description" description: String,
        "Hash" hash: String,
        "JobACL" job_acl: Option<JobAcl>,
        "ModifyIndex" modify_index: u64,
        "Name" name: String,
    }
    /// The tasks that a policy is attached to.
    JobAcl {
        /// If set, only the tasks of this group.
        "Group" group: String,
        /// If set, only the tasks of this job.
        "JobID" job_id: String,
        /// The namespace of the tasks.
        "Namespace" namespace: String,
        /// If set, only this task.
        "Task" task: String,
    }
    /// The blocks of a policy.
    ParsedRules as "AclRules" {
        /// The `agent` block.
        "Agent" agent: Option<LevelRule>,
        /// The `host_volume` blocks.
        "HostVolumes" host_volumes: List<NamedRule>,
        /// The `namespace` blocks.
        "Namespaces" namespaces: List<NamedRule>,
        /// The `node` block.
        "Node" node: Option<LevelRule>,
        /// The `node_pool` blocks.
        "NodePools" node_pools: List<NamedRule>,
        /// The `operator` block.
        "Operator" operator: Option<LevelRule>,
        /// The `plugin` block.
        "Plugin" plugin: Option<LevelRule>,
        /// The `quota` block.
        "Quota" quota: Option<LevelRule>,
        /// The text of the rules.
        "Raw" raw: String,
        /// The `sentinel` block.
        "Sentinel" sentinel: Option<LevelRule>,
    }
    /// A block of a policy that has no label.
    LevelRule as "AclLevelRule" {
        /// The single capabilities that it grants.
        "Capabilities" capabilities: List<String> = empty,
        /// The level, such as `read`, `write` or `deny`.
        "Policy" policy: String,
    }
    /// A block of a policy that has a label.
    NamedRule as "AclNamedRule" like LevelRule {
        "Capabilities" capabilities: List<String>,
        /// The name that it applies to. `*` in it matches any text.
        "Name" name: String,
        "Policy" policy: String,
        /// The rules for the variables of a namespace.
        "Variables" variables: Option<Option<VariableRules>> as Option<VariableRules> = empty,
    }
    /// The `variables` block of a namespace.
    VariableRules as "AclVariableRules" {
        /// Its `path` blocks.
        "Paths" paths: Vec<PathRule>,
    }
    /// The permissions for the variables under a path.
    PathRule as "AclPathRule" like LevelRule {
        "Capabilities" capabilities: List<String>,
        /// The path. `*` in it matches any text.
        "PathSpec" path_spec: String,
    }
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
