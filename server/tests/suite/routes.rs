//! Tests of route matching and of the order of rows.

use app::requests::error::ApiError;
use http::Method;
use server::http::routes::{Route, Verb, pattern, table};

fn found(method: &Method, path: &str) -> (&'static str, String) {
    let route = Route::find(method, path).unwrap_or_else(|error| panic!("{path}: {error:?}"));
    (route.row.path, route.args.get("job").to_owned())
}

fn refused(method: &Method, path: &str) -> ApiError {
    match Route::find(method, path) {
        Ok(route) => panic!("{path} is {}", route.row.path),
        Err(error) => error,
    }
}

#[test]
fn job_ids_may_contain_slashes() {
    assert_eq!(found(&Method::GET, "/v1/job/a%2Fb/c"), ("/v1/job/*job", "a/b/c".into()));
    assert_eq!(found(&Method::GET, "/v1/job/a/b/summary"), ("/v1/job/*job/summary", "a/b".into()));
    assert_eq!(found(&Method::PUT, "/v1/job/x"), found(&Method::POST, "/v1/job/x"));
    assert_eq!(found(&Method::DELETE, "/v1/job/"), ("/v1/job/*job", String::new()));
}

#[test]
fn unknown_paths_wrong_methods_and_unimplemented_routes_differ() {
    assert_eq!(refused(&Method::GET, "/v1/jobs/nope/nope"), ApiError::NoRoute);
    assert_eq!(refused(&Method::DELETE, "/v1/jobs"), ApiError::MethodNotAllowed);
    assert!(matches!(
        refused(&Method::GET, "/v1/operator/upgrade-check/vault-workload-identity"),
        ApiError::NotImplemented(_)
    ));
}

#[test]
fn rows_of_one_path_are_adjacent_and_no_row_shadows_another() {
    let mut seen: Vec<(&str, Verb)> = Vec::new();
    for row in table::all() {
        assert!(!seen.contains(&(row.path, row.verb)), "{:?} {} is listed twice", row.verb, row.path);
        if let Some(at) = seen.iter().rposition(|(path, _)| *path == row.path) {
            assert_eq!(at, seen.len() - 1, "rows of {} are not adjacent", row.path);
        }
        let example: String =
            row.path.split('/').map(|part| part.trim_start_matches([':', '*'])).collect::<Vec<_>>().join("/");
        let hiding =
            seen.iter().find(|(path, _)| *path != row.path && pattern::fit(path, &example).is_some());
        assert!(hiding.is_none(), "{} is hidden by {hiding:?}", row.path);
        seen.push((row.path, row.verb));
    }
}

#[test]
fn an_escaped_slash_belongs_to_the_id_of_a_job() {
    let id = || "billing/summary".to_owned();
    assert_eq!(found(&Method::DELETE, "/v1/job/billing%2Fsummary"), ("/v1/job/*job", id()));
    assert_eq!(found(&Method::GET, "/v1/job/billing%2Fsummary/summary"), ("/v1/job/*job/summary", id()));
}

#[test]
fn escaped_dots_are_the_id_of_a_job() {
    assert_eq!(found(&Method::DELETE, "/v1/job/%2E"), ("/v1/job/*job", ".".into()));
    assert_eq!(found(&Method::DELETE, "/v1/job/%2E%2E"), ("/v1/job/*job", "..".into()));
}

#[test]
fn the_admission_knows_every_route_of_a_job() {
    let routes = table::all().filter_map(|row| row.path.strip_prefix("/v1/job/*job/"));
    let routes: std::collections::BTreeSet<_> =
        routes.map(|route| route.trim_start_matches("versions/:tag/")).collect();
    assert_eq!(Vec::from_iter(routes), app::jobs::ids::JOB_ROUTES);
}
