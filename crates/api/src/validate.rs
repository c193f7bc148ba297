//! Types of `/v1/validate/job`.

use crate::job::Job;
use crate::shape::shape;

shape! {
    JobValidateRequest { "Job" job: Option<Job>, "Namespace" namespace: String, "Region" region: String }
    JobValidateResponse {
        "DriverConfigValidated" driver_config_validated: bool,
        "Error" error: String,
        "ValidationErrors" validation_errors: Option<Vec<String>>,
        "Warnings" warnings: String,
    }
}
