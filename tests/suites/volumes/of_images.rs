//! The files that a task writes into its image's `VOLUME`s.

use std::path::PathBuf;
use std::process::Command;

use serde_json::Value;

use crate::nodes::hosts::can;
use crate::setups::agent::{Done, eventually};
use crate::setups::cluster::allocs;
use crate::setups::site::Site;

/// The job `db` with its volume at `/data`. Its image declares `/data/db` and `/other`, each with the file `seed`,
/// and `/spool`.
struct Database {
    site: Site,
    image: String,
    alloc: Value,
}

fn docker(words: &[&str]) -> Done {
    Done(Command::new("docker").args(words).output().unwrap())
}

impl Database {
    async fn start(name: &str) -> Option<Database> {
        let script = r#"root=$(mktemp -d); chmod 755 "$root"; mkdir -p "$root/bin" "$root/data/db" "$root/other" "$root/spool"
            cp "$("$0")" "$root/bin/busybox"; for name in sh cat sleep; do ln -s busybox "$root/bin/$name"; done
            echo seed >"$root/data/db/seed"; echo seed >"$root/other/seed"; touch -d 2020-01-01 "$root/other/seed"
            tar -c --owner 70 --group 70 -C "$root" . |
                docker import --change 'USER 70' --change 'VOLUME /data/db /other /spool' - "$1"; rm -r "$root""#;
        let busybox = concat!(env!("CARGO_MANIFEST_DIR"), "/../deploy/docker/static-busybox");
        if !can(&format!("docker info && {busybox}")) {
            return None;
        }
        let image = format!("drover-test-{name}:{}", std::process::id());
        Done(Command::new("sh").args(["-ec", script, busybox, &image]).output().unwrap()).ok();
        let site = Site::start(1).await;
        let job = r#"job "db" {
          group "g" {
            volume "data" { create = true }
            restart {
              attempts = 100
              delay    = "1s"
            }
            task "t" {
              driver       = "docker"
              kill_timeout = "100ms"
              config {
                image   = "IMAGE"
                command = "sleep"
                args    = ["600"]
              }
              volume_mount {
                volume      = "data"
                destination = "/data"
              }
            }
          }
        }"#;
        site.write("job.hcl", &job.replace("IMAGE", &image));
        site.prints("job run -detach job.hcl", 0, "").await;
        let alloc = allocs(&site.cluster, "db", "running", 1).await.remove(0);
        Some(Database { site, image, alloc })
    }

    fn container(&self) -> String {
        format!("t-{}", self.alloc["ID"].as_str().unwrap())
    }

    fn container_id(&self) -> String {
        docker(&["ps", "--quiet", "--filter", &format!("name={}", self.container())]).text()
    }

    fn shell(&self, script: &str) -> String {
        docker(&["exec", &self.container(), "sh", "-ec", script]).ok()
    }

    async fn directory(&self) -> PathBuf {
        let id = self.site.list("/v1/volumes?type=host").await[0]["ID"].as_str().unwrap().to_owned();
        self.site.get(&format!("/v1/volume/host/{id}")).await["HostPath"].as_str().unwrap().into()
    }

    async fn order_restart(&self) {
        self.site.prints(&format!("alloc restart {}", self.alloc["ID"].as_str().unwrap()), 0, "").await;
    }

    async fn update(&mut self) {
        self.site.prints("job run -detach -force job.hcl", 0, "").await;
        allocs(&self.site.cluster, "db", "complete", 1).await;
        self.alloc = allocs(&self.site.cluster, "db", "running", 1).await.remove(0);
    }

    fn edit_job(&self, old: &str, new: &str) {
        let job = std::fs::read_to_string(self.site.file("job.hcl")).unwrap();
        self.site.write("job.hcl", &job.replacen(old, new, 1));
    }

    async fn await_attention(&self, is_needed: bool) {
        let has_it = |[all]: [Value; 1]| match all.to_string().contains("files not kept") == is_needed {
            true => Ok(()),
            false => Err(all),
        };
        self.site.cluster.watch(0, "the job's condition", ["/v1/operator/attention"], has_it).await;
    }

    async fn await_event(&self, part: &str) {
        let path = format!("/v1/allocation/{}", self.alloc["ID"].as_str().unwrap());
        let has_it = |[alloc]: [Value; 1]| match alloc["TaskStates"].to_string().contains(part) {
            true => Ok(()),
            false => Err(alloc["TaskStates"].clone()),
        };
        self.site.cluster.watch(0, part, [&path], has_it).await;
    }

    /// Replaces the container by one as 0.6.0 made it, and has that write `/data/db/rows`. Returns the hiding volume.
    async fn run_as_of_0_6(&mut self) -> String {
        let (name, directory) = (self.container(), self.directory().await);
        self.site.cluster.kill(1).unwrap();
        let labels = docker(&["inspect", "--format", "{{json .Config.Labels}}", &name]).ok();
        docker(&["rm", "--force", &name]).ok();
        std::fs::remove_dir_all(directory.join("db")).unwrap();
        let mut line =
            format!("run --detach --name {name} -e NOMAD_ALLOC_INDEX=0 -v {}:/data", directory.display());
        for (label, value) in serde_json::from_str::<Value>(&labels).unwrap().as_object().unwrap() {
            line += &format!(" -l {label}={}", value.as_str().unwrap());
        }
        docker(&Vec::from_iter(format!("{line} {} sleep 600", self.image).split(' '))).ok();
        self.shell("echo 42 >/data/db/rows");
        assert!(!directory.join("db/rows").exists());
        self.site.cluster.restart_with(1, "").await.unwrap();
        let volume = r#"{{range .Mounts}}{{if eq .Destination "/data/db"}}{{.Name}}{{end}}{{end}}"#;
        docker(&["inspect", "--format", volume, &name]).ok().trim().to_owned()
    }

    async fn purge(self) {
        self.site.prints("job stop -purge db", 0, "").await;
        eventually("the removal of the image", || docker(&["image", "rm", &self.image]).exit() == Some(0));
        let label = format!("label=com.hashicorp.nomad.node_id={}", self.alloc["NodeID"].as_str().unwrap());
        for volume in docker(&["volume", "ls", "--quiet", "--filter", &label]).ok().lines() {
            docker(&["volume", "rm", "--force", volume]).ok();
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn files_below_a_mount_are_in_it_and_other_volumes_last_as_long_as_the_allocation() {
    let Some(mut db) = Database::start("below").await else { return };
    db.await_event("The image declares the VOLUME /other").await;
    db.shell("echo 42 >/data/db/rows; echo scratch >/other/rows; echo changed >/data/db/seed");
    assert_eq!(std::fs::read_to_string(db.directory().await.join("db/rows")).unwrap(), "42\n");

    let first = db.container_id();
    db.order_restart().await;
    eventually("a new container", || !["", &first].contains(&&*db.container_id()));
    assert_eq!(db.shell("cat /other/rows"), "scratch\n");

    let ended = db.alloc["ID"].as_str().unwrap().to_owned();
    db.update().await;
    assert_eq!(db.shell("cat /data/db/rows /data/db/seed; [ ! -e /other/rows ]"), "42\nchanged\n");
    assert!(docker(&["volume", "ls"]).ok().contains(&ended));
    db.site.prints(&format!("operator api /v1/client/allocation/{ended}/gc"), 0, "").await;
    eventually("the removal of its volume", || !docker(&["volume", "ls"]).ok().contains(&ended));
    db.purge().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn files_in_a_volume_of_the_image_need_attention_until_a_mount_takes_them_over() {
    let Some(mut db) = Database::start("unkept").await else { return };
    db.shell("echo 42 >/other/rows");
    db.await_attention(true).await;
    db.site.prints("job explain db", 0, "has files in /other").await;

    let mount = "volume_mount {\nvolume = \"other\"\ndestination = \"/other\"\n}\nvolume_mount {";
    db.edit_job("volume_mount {", mount);
    db.edit_job("restart {", "volume \"other\" { create = true }\nrestart {");
    db.update().await;
    assert_eq!(db.shell("cat /other/rows"), "42\n");
    db.await_attention(false).await;
    db.purge().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn files_in_a_volume_of_the_image_need_no_attention_once_they_are_called_scratch() {
    let Some(mut db) = Database::start("scratch").await else { return };
    db.shell("echo 42 >/other/rows");
    db.await_attention(true).await;
    db.edit_job("restart {", "meta { drover_cache = \"/other\" }\nrestart {");
    db.update().await;
    // The agent looks at the paths in their order, so it has passed `/other` when it names `/spool`.
    db.shell("echo 42 >/other/rows; echo 43 >/spool/rows");
    db.await_event("has written files to /spool, where").await;
    db.purge().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_link_in_place_of_the_inner_directory_does_not_lead_out_of_the_volume() {
    let Some(db) = Database::start("link").await else { return };
    let directory = db.directory().await;
    std::fs::rename(directory.join("db"), directory.join("aside")).unwrap();
    std::os::unix::fs::symlink(db.site.file(""), directory.join("db")).unwrap();
    db.order_restart().await;
    db.await_event("the image's VOLUME /data/db would hide that directory of the mount at /data").await;
    db.purge().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn what_an_older_container_has_in_a_hiding_volume_moves_into_the_mount() {
    let Some(mut db) = Database::start("moves").await else { return };
    let volume = db.run_as_of_0_6().await;
    db.update().await;
    db.shell("echo 43 >>/data/db/rows");
    assert_eq!(std::fs::read_to_string(db.directory().await.join("db/rows")).unwrap(), "42\n43\n");
    // This fails while a container has it.
    docker(&["volume", "rm", &volume]).ok();
    db.purge().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn hidden_files_are_not_mixed_with_those_that_the_mount_has() {
    let Some(mut db) = Database::start("mixed").await else { return };
    let volume = db.run_as_of_0_6().await;
    let inner = db.directory().await.join("db");
    std::fs::write(inner.join("stale"), "").unwrap();
    db.site.prints("job run -detach -force job.hcl", 0, "").await;
    db.alloc = allocs(&db.site.cluster, "db", "pending", 1).await.remove(0);
    db.await_event("docker rm drover_hidden_").await;
    std::fs::remove_file(inner.join("stale")).unwrap();
    db.alloc = allocs(&db.site.cluster, "db", "running", 1).await.remove(0);
    assert_eq!(db.shell("cat /data/db/rows"), "42\n");
    docker(&["volume", "rm", &volume]).ok();
    db.purge().await;
}
