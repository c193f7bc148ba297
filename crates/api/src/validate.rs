//! Types of `/v1/validate/job`.

use crate::job::Job;
use crate::shape::shape;

shape! {
    /// A job to check.
    JobValidateRequest {
        /// The job. Required.
        "Job" job: Option<Job>,
        /// Has no effect. The job's own namespace counts, or else the query parameter.
        "Namespace" namespace: String,
        /// Has no effect.
        "Region" region: String,
    }
    /// What is wrong with a job.
    JobValidateResponse {
        /// Always true. A wrong option of a driver is a warning, and no error.
        "DriverConfigValidated" driver_config_validated: bool,
        /// All errors as one text. Empty if the job is valid.
        "Error" error: String,
        /// The warnings that are about one place of the job. Only Drover has this.
        "Mistakes" mistakes: Vec<model::job::mistake::Mistake> = empty,
        /// The errors one by one, or null if the job is valid.
        "ValidationErrors" validation_errors: Option<Vec<String>>,
        "Warnings" warnings: String,
    }
}
