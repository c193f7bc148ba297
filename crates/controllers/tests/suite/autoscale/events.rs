//! Evaluations on a real state: cooldowns, and how many events they write.

use controllers::autoscale::{Policy, Survey, managed, next_event, status};
use model::id::{EvalId, Seed};
use model::job::ScalingEvent;
use model::{Evaluation, FeatureLevel, Job, JobKey, JobStatus, JobType, TaskGroup};
use serde_json::{Value, json};
use state::{Command, Envelope, JobOperation, State};

use super::{SECOND, stored};

/// One group whose count follows a metric.
struct Scaled {
    state: State,
    now_ns: i64,
}

impl Scaled {
    fn new(mut content: Value) -> Scaled {
        content["check"] = json!({ "a": { "query": "avg_cpu", "strategy": { "pass-through": {} } } });
        let group =
            TaskGroup { name: "g".into(), count: 2, scaling: Some(stored(&content)), ..TaskGroup::default() };
        let job = Job {
            namespace: "default".into(),
            id: "web".into(),
            task_groups: vec![group].into(),
            ..Job::default()
        };
        let mut scaled = Scaled { state: State::new(), now_ns: SECOND };
        let (job, eval) = (Box::new(job), scaled.eval());
        scaled.apply(Command::RegisterJob {
            job,
            eval,
            enforce_index: None,
            preserve_counts: false,
            submission: None,
        });
        scaled
    }

    fn eval(&self) -> Box<Evaluation> {
        let id = EvalId(Seed(uuid::Uuid::max()).uuid(self.state.index()));
        Box::new(Evaluation {
            id,
            namespace: "default".into(),
            job_id: "web".into(),
            ..Evaluation::default()
        })
    }

    fn apply(&mut self, command: Command) {
        self.state.apply(Envelope { trace: String::new(), now_ns: self.now_ns, command });
    }

    fn job(&self) -> &Job {
        self.state.job(&JobKey::new("default", "web")).unwrap()
    }

    /// Evaluates a second later, and returns the event that this wrote.
    fn evaluate(&mut self, point: Option<f64>) -> Option<ScalingEvent> {
        self.now_ns += SECOND;
        let (job, group) = (self.job(), &self.job().task_groups[0]);
        let policy = Policy::read(group.scaling.as_ref().unwrap()).unwrap();
        let readings = [("a".to_owned(), Ok(point.into_iter().collect()))].into();
        let advice = policy.decide(group.count, group.count, self.now_ns, &readings);
        let event = next_event(&Survey::of(&self.state, job), "g", &policy, &advice, self.now_ns)?;
        self.record(event.clone());
        Some(event)
    }

    fn record(&mut self, event: ScalingEvent) {
        let (job, group, count, eval) = (self.job().key(), "g".to_owned(), event.count, self.eval());
        let operation =
            JobOperation::Scale { job, group, count, event, enforce_index: None, eval, origin: None };
        self.apply(Command::OperateJob { operation });
    }

    fn status(&self) -> String {
        status(&self.state, self.job(), true, self.now_ns).concat()
    }
}

#[test]
fn each_direction_has_its_cooldown() {
    let mut scaled = Scaled::new(json!({ "cooldown": "10s", "cooldown_on_scale_up": "3s" }));
    assert_eq!(scaled.evaluate(Some(6.0)).unwrap().count, Some(6));
    for (wish, seconds) in [(3, 3), (9, 10)] {
        let events: Vec<_> = (0..seconds).map(|_| scaled.evaluate(Some(wish as f64))).collect();
        assert!(events[0].as_ref().unwrap().message.contains(&format!("cooldown of {seconds}s")));
        assert_eq!(events.iter().flatten().count(), 2);
        assert_eq!(events[seconds - 1].as_ref().unwrap().count, Some(wish));
    }
    assert!(scaled.status().contains("cooldown of 3s"));
}

#[test]
fn a_reason_is_written_once_and_so_is_its_end() {
    let mut scaled = Scaled::new(json!({}));
    assert_eq!(scaled.evaluate(Some(2.0)), None);
    assert!(scaled.evaluate(None).unwrap().error);
    assert_eq!(scaled.evaluate(None), None);
    assert!(scaled.status().contains("check \"a\" failed: the query gave no points"));
    assert_eq!(scaled.evaluate(Some(2.0)).unwrap().message, "the count of 2 suits the checks");
    assert_eq!(scaled.evaluate(Some(2.0)), None);
    assert_eq!(scaled.status(), "Group \"g\": the autoscaler is keeping the count between 1 and 10.");
}

#[test]
fn a_source_that_comes_and_goes_neither_floods_the_log_nor_ends_a_cooldown() {
    let mut scaled = Scaled::new(json!({ "cooldown": "1h" }));
    let written = (0..60).filter_map(|second| scaled.evaluate((second % 2 == 0).then_some(2.0))).count();
    assert_eq!(written, 6);
    scaled.evaluate(Some(5.0));
    (0..3_000).for_each(|second| drop(scaled.evaluate((second % 2 == 0).then_some(9.0))));
    assert_eq!(scaled.job().task_groups[0].count, 5);
}

#[test]
fn the_events_of_others_do_not_end_a_cooldown() {
    let mut scaled = Scaled::new(json!({ "cooldown": "1h" }));
    scaled.apply(Command::RaiseFeatureLevel { tenure: 0, level: FeatureLevel::KNOWN });
    scaled.evaluate(Some(5.0));
    (0..100).for_each(|_| scaled.record(ScalingEvent::default()));
    scaled.evaluate(Some(9.0));
    assert_eq!(scaled.job().task_groups[0].count, 5);
}

#[test]
fn finished_batch_work_is_not_scaled() {
    let job = Job { kind: JobType::Batch, ..Scaled::new(json!({})).job().clone() };
    assert_eq!(managed(&job).count(), 1);
    assert_eq!(managed(&Job { status: JobStatus::Dead, ..job }).count(), 0);
}

#[test]
fn a_dry_run_only_records_each_new_count() {
    for target in [json!([{ "dry-run": "true" }]), json!([{ "nomad-target": [{ "dry-run": true }] }])] {
        let mut scaled = Scaled::new(json!({ "target": target }));
        let event = scaled.evaluate(Some(6.1)).unwrap();
        assert_eq!((event.count, &event.meta["nomad_autoscaler.dry_run.count"]), (None, &json!(6)));
        assert_eq!(scaled.evaluate(Some(6.2)), None);
        assert!(scaled.status().contains("not scaling to 6: the policy is a dry run"));
    }
}
