//! Routes for quotas.

use api::openapi::Content::Json;
use api::openapi::{no_query, query};
use api::quotas::{QuotaSpec, QuotaUsage};
use model::openapi_schema::Described;

use super::rows;
use crate::http::handlers::quotas;
use crate::http::routes::{Access, Row, Verb};

pub(super) const ROWS: &[Row] = rows! {
    Get "/v1/quotas" Read [InHandler] => quotas::list(),
        query("@read prefix").answers(&[Json(Vec::<QuotaSpec>::schema)]);
    Get "/v1/quota-usages" Read [InHandler] => quotas::list_usages(),
        query("@read prefix").answers(&[Json(Vec::<QuotaUsage>::schema)]);
    Put "/v1/quota" Write [Cluster(Scope::Quota, Write)] => quotas::put(),
        no_query().takes(QuotaSpec::schema);
    Get "/v1/quota/usage/:quota" Read [InHandler] => quotas::read_usage(quota),
        query("@read").answers(&[Json(QuotaUsage::schema)]);
    Get "/v1/quota/:quota" Read [InHandler] => quotas::read(quota),
        query("@read").answers(&[Json(QuotaSpec::schema)]);
    Put "/v1/quota/:quota" Write [Cluster(Scope::Quota, Write)] => quotas::put_at(quota),
        no_query().takes(QuotaSpec::schema);
    Delete "/v1/quota/:quota" Write [Cluster(Scope::Quota, Write)] => quotas::delete(quota),
        no_query();
};
