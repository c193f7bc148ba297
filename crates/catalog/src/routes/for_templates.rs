//! The result of the template function `httpsRoutes`, for a proxy of the user's own.

use model::Node;
use serde_json::{Value, json};

use super::Routes;

impl Routes {
    /// Such a proxy knows no options. So a host with a restriction on any path has no backends.
    ///
    /// A job without instances has no service to read, and is shown only where `reads_jobs` holds for its namespace.
    pub fn for_template(&self, proxy: &Node, reads_jobs: &dyn Fn(&str) -> bool) -> Value {
        let mut routes = Vec::new();
        for (name, host) in
            self.hosts.iter().filter(|(_, host)| host.is_registered() || reads_jobs(&host.namespace))
        {
            let Some(route) = host.routes.get("") else { continue };
            let is_open =
                host.routes.values().all(|route| route.closed.is_none() && !route.options.restricts());
            routes.push(json!({
                "Host": name, "Namespace": host.namespace, "JobID": route.job_id, "Registered": route.instances > 0,
                "Backends": Value::from_iter(route.backends_of(proxy).filter(|_| is_open)),
            }));
        }
        let refusals =
            self.refusals.iter().filter(|(namespace, _)| reads_jobs(namespace)).flat_map(|(_, all)| all);
        let refusals = Value::from_iter(refusals.map(|refusal| refusal.sentence.as_str()));
        json!({"Routes": routes, "Refusals": refusals})
    }
}
