//! The autoscaler's queries to Prometheus, and their answers.

use app::leader::autoscaler::SourceError;
use app::leader::autoscaler::prometheus::{points_of, target};

const SECOND_NS: i64 = 1_000_000_000;

#[test]
fn each_form_of_answer_is_read() {
    let read = |kind: &str, result: &str| {
        points_of(
            200,
            format!(r#"{{"data":{{"resultType":"{kind}","result":{result}}}}}"#).as_bytes(),
            &(40.0..99.0),
        )
    };
    assert_eq!(read("matrix", r#"[{"values":[[1,"2"],[2,"+Inf"]]}]"#), Ok(vec![2.0, f64::INFINITY]));
    assert_eq!(read("vector", r#"[{"value":[1,"2.5"]}]"#), Ok(vec![2.5]));
    assert_eq!(read("scalar", r#"[1,"3"]"#), Ok(vec![3.0]));
    assert_eq!(read("matrix", r#"[{"values":[[98,"2"],[100,"3"]]}]"#), Ok(vec![2.0, 3.0]));
    assert_eq!(read("matrix", r#"[{"values":[[89,"2"],[90,"3"]]}]"#), Ok(vec![]));
    assert_eq!(read("matrix", "[]"), Ok(vec![]));
    assert_eq!(read("matrix", "[{},{}]"), Err(SourceError::SeveralSeries));
    assert_eq!(read("matrix", "[{}]"), Err(SourceError::Malformed));
    assert_eq!(
        points_of(400, br#"{"error":"bad"}"#, &(0.0..0.0)),
        Err(SourceError::Refused(400, "bad".into()))
    );
}

#[test]
fn an_expression_stays_one_parameter() {
    let end_ns = 90_000 * SECOND_NS;
    assert_eq!(target("a&b#", end_ns, None), "query?query=a%26b%23&time=90000");
    let day = target("a", end_ns, Some(86_401 * SECOND_NS));
    assert_eq!(day, "query_range?query=a&start=3600&end=90000&step=9");
}
