//! Opens every page in the browser, light and dark, as on a desktop and on a phone, and saves its pictures.

use std::path::{Path, PathBuf};

use require::require_some;
use serde_json::json;
use tests::cluster::Cluster;
use tests::swarm::{Options, Swarm};

use super::site;
use tests::browser::{Browser, ENTER};

const LOOKS: [(u32, &str); 4] = [(390, "light"), (390, "dark"), (1280, "dark"), (1280, "light")];
const IN_THE_MANUAL: [&str; 5] =
    ["jobs-1280-light", "jobs-390-dark", "job-1280-dark", "job-unplaced-1280-light", "whatif-1280-light"];

struct Walk {
    browser: Browser,
    pictures: PathBuf,
    faults: Vec<String>,
}

#[tokio::test]
async fn every_page_is_sound_in_every_look() {
    let Some(pictures) = pictures() else { return };
    let mut cluster = site::cluster(3, 3).await;
    site::seed(&cluster, 4).await;
    let browser = Browser::start(cluster.address(0)).await.unwrap();
    let mut walk = Walk { browser, pictures, faults: Vec::new() };
    for [name, path, text] in site::seeded_pages(&cluster).await {
        walk.browser.open(&path).await;
        walk.look(&name, &text).await;
    }
    walk.pages_behind_a_click(&cluster).await;
    walk.many_nodes(&cluster).await;
    walk.ten_windows(&cluster).await;
    cluster.kill(1).unwrap();
    cluster.kill(2).unwrap();
    walk.look("no-leader", "This server has no leader").await;
    assert!(walk.faults.is_empty(), "{:#?}", walk.faults);
}

#[tokio::test]
async fn the_pages_of_access_control_are_sound_too() {
    let Some(pictures) = pictures() else { return };
    let mut cluster = site::cluster(1, 0).await;
    let label = r##"ui { label { text = "production" background_color = "#a3161a" text_color = "white" } }"##;
    cluster.restart_with(0, &format!("acl {{ enabled = true }} {label}")).await.unwrap();
    let secret = cluster.bootstrap_acls().await.unwrap();
    let mut walk =
        Walk { browser: Browser::start(cluster.address(0)).await.unwrap(), pictures, faults: Vec::new() };
    walk.browser.open("administration/tokens").await;
    walk.look("acl-sign-in", "secret ID").await;
    walk.browser.fill("Token (secret ID)", &secret).await;
    for (number, (control, text)) in [
        ("Sign in", "All tokens"),
        ("Bootstrap Token", "Show secret"),
        ("Administration", "All namespaces"),
        ("Policies", "All policies"),
        ("Create policy", "Rules"),
        ("Profile", "Your token"),
        ("Sign out", "secret ID"),
    ]
    .into_iter()
    .enumerate()
    {
        walk.browser.click(control).await;
        walk.look(&format!("acl-{number}"), text).await;
    }
    assert!(walk.faults.is_empty(), "{:#?}", walk.faults);
}

/// The directory for the pictures; `None`, with a recorded skip, if the walk is not wanted.
fn pictures() -> Option<PathBuf> {
    let dir = require_some("DROVER_UI_PICTURES", std::env::var("DROVER_UI_PICTURES").ok())?;
    std::fs::create_dir_all(&dir).unwrap();
    Some(dir.into())
}

impl Walk {
    async fn look(&mut self, page: &str, text: &str) {
        self.browser.sees(text).await;
        for (width, theme) in LOOKS {
            let name = format!("{page}-{width}-{theme}");
            self.browser.emulate(width, theme).await;
            std::fs::write(self.pictures.join(format!("{name}.png")), self.browser.picture("png").await)
                .unwrap();
            if IN_THE_MANUAL.contains(&&*name)
                && std::env::var("DROVER_GOLDEN").is_ok_and(|mode| mode == "write")
            {
                let file =
                    Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("../docs/pictures/ui-{name}.webp"));
                std::fs::write(file, self.browser.picture("webp").await).unwrap();
            }
            self.faults.extend(self.browser.faults().await.iter().map(|fault| format!("{name}: {fault}")));
        }
    }

    async fn pages_behind_a_click(&mut self, cluster: &Cluster) {
        self.browser.open("jobs/run").await;
        self.browser.fill("Job definition (HCL or JSON)", &format!("{:#}", site::shop(5, "1.6"))).await;
        self.browser.click("Plan").await;
        self.look("plan", "Plan for shop").await;
        self.browser
            .fill("Job definition (HCL or JSON)", "job \"shop\" {\n  # Who goes first?\n  priortiy = 70\n}")
            .await;
        self.browser.click("Plan").await;
        self.look("plan-error", "Line 3").await;
        self.browser.open("exec/shop").await;
        self.browser.click("main").await;
        self.browser.sees("Connected.").await;
        self.browser.press(&format!("ls -l --color{ENTER}")).await;
        self.look("terminal", "secrets").await;
        site::seed_hostile(cluster).await;
        self.browser.open("jobs").await;
        self.look("hostile-jobs", site::HOSTILE).await;
        self.browser.fill("Search jobs", "a/b").await;
        self.browser.sees("1 job").await;
        self.browser.open("search?search=a/b").await;
        self.look("hostile-job", site::HOSTILE).await;
    }

    async fn many_nodes(&mut self, cluster: &Cluster) {
        let _swarm =
            Swarm::begin(Options { servers: cluster.reached_at(), agents: 100, ..Options::default() });
        self.browser.open("topology").await;
        self.browser.sees("103 clients").await;
        tests::eventually::eventually("the picture's script", || {
            self.browser.evaluate(
                "document.querySelector('canvas').onkeydown.name, document.querySelector('canvas').focus()",
            )
        })
        .await;
        let arrow_right = "\u{e014}";
        self.browser.press(arrow_right).await;
        self.look("topology-large", ": ready, ").await;
        self.browser.press(ENTER).await;
        self.browser.sees("Drain client").await;
    }

    /// Browsers open six HTTP connections to a host, so ten live pages show that updates hold none of them.
    async fn ten_windows(&self, cluster: &Cluster) {
        let mut windows = Vec::new();
        for _ in 0..10 {
            let window = self.browser.send("/window/new", json!({ "type": "window" })).await.unwrap();
            self.browser.send("/window", window.clone()).await.unwrap();
            self.browser.open("jobs").await;
            windows.push(window);
        }
        cluster.put(0, "/v1/jobs", &tests::job::unplaceable("latecomer")).await.unwrap();
        for window in windows {
            self.browser.send("/window", window).await.unwrap();
            self.browser.sees("latecomer").await;
        }
    }
}
