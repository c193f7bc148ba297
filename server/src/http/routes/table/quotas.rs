//! Routes for quotas.

use api::openapi::Content::Json;
use api::openapi::{no_query, query};
use api::quotas::{QuotaSpec, QuotaUsage};
use model::openapi_schema::Described;

use super::rows;
use crate::http::handlers::quotas;
use crate::http::routes::{Access, Row, Verb};

pub(super) const ROWS: &[Row] = rows! {
    /// List quotas
    ///
    /// Rights: With `read` in the `quota` block, a token sees all quotas. Otherwise it sees those of the namespaces in
    /// which it has a permission.
    Get "/v1/quotas" Read [InHandler] => quotas::list(),
        query("@read prefix").answers(&[Json(Vec::<QuotaSpec>::schema)]);
    /// List the usage of quotas
    ///
    /// Rights: With `read` in the `quota` block, a token sees all quotas. Otherwise it sees those of the namespaces in
    /// which it has a permission.
    Get "/v1/quota-usages" Read [InHandler] => quotas::list_usages(),
        query("@read prefix").answers(&[Json(Vec::<QuotaUsage>::schema)]);
    /// Create or replace a quota
    ///
    /// - 400: The quota is invalid.
    Put "/v1/quota" Write [Cluster(Scope::Quota, Write)] => quotas::put(),
        no_query().takes(QuotaSpec::schema);
    /// Read a quota's usage
    ///
    /// Rights: Needs `read` in the `quota` block, or any permission in a namespace that has this quota.
    ///
    /// - 404: The quota is unknown.
    Get "/v1/quota/usage/:quota" Read [InHandler] => quotas::read_usage(quota),
        query("@read").answers(&[Json(QuotaUsage::schema)]);
    /// Read a quota
    ///
    /// Rights: Needs `read` in the `quota` block, or any permission in a namespace that has this quota.
    ///
    /// - 404: The quota is unknown.
    Get "/v1/quota/:quota" Read [InHandler] => quotas::read(quota),
        query("@read").answers(&[Json(QuotaSpec::schema)]);
    /// Create or replace the quota in the path
    ///
    /// - 400: The quota is invalid, or its name differs from the path.
    Put "/v1/quota/:quota" Write [Cluster(Scope::Quota, Write)] => quotas::put_at(quota),
        no_query().takes(QuotaSpec::schema);
    /// Delete a quota
    ///
    /// - 400: A namespace names the quota.
    /// - 404: The quota is unknown.
    Delete "/v1/quota/:quota" Write [Cluster(Scope::Quota, Write)] => quotas::delete(quota),
        no_query();
};
