//! Commands in a pod or on a node reach the files of the volumes there.

use serde_json::json;

use super::{
    explain::Objects,
    stopping::{assert_loses_data, assert_says, web},
};

/// Keeping protects no file.
fn kept() -> Objects {
    let retain = json!({"spec": {"persistentVolumeReclaimPolicy": "Retain"}});
    web().patch("PersistentVolume", retain)
}

#[test]
fn removing_or_overwriting_files_of_a_pvc_falls_under_the_backup_rule() {
    for rest in [
        "exec deploy/web -- rm -rf /srv/data",
        "exec web-1-a -- rm /srv/data/index.db",
        "exec web-1-a -- rm -rf /tmp/../srv",
        "rsh web-1-a rm -rf /srv/data/",
        "exec web-1-a -- sh -c 'rm -rf /s*/data/*'",
        "exec web-1-a -- sh -c 'cd /srv && rm -r data'",
        "exec web-1-a -- sh -c 'rm -rf $HOME/cache'",
        "exec web-1-a -- find /srv/data -mtime +3 -delete",
        "exec web-1-a -- truncate -s 0 /srv/data/log",
        "exec web-1-a -- rm -rf cache",
        "debug deploy/web -- rm -rf /srv/data/db",
        "debug web-1-a --image=busybox --target=app -- rm /proc/1/root/srv/data/db",
        "exec web-1-a -- sh -c ': > /srv/data/db'",
        "exec web-1-a -- sh -c '> /srv/data/db'",
        "exec web-1-a -- mv /srv/data/db /tmp",
        "exec web-1-a -- cp -a /tmp/db /srv/data/db",
        "exec web-1-a -- cp -t /srv/data /tmp/db",
        "exec -i web-1-a -- tee /srv/data/db",
        "exec -i web-1-a -- tar xzf - -C /srv/data",
        "exec web-1-a -- sed -i s/a/b/ /srv/data/config",
        "exec web-1-a -- curl -sSLo /srv/data/db https://files.example/db",
        "exec web-1-a -- dropdb shop",
        "exec web-1-a -- psql -c 'DROP DATABASE shop'",
        "exec web-1-a -- redis-cli flushall",
        "cp db web-1-a:/srv/data/db",
        "cp data web-1-a:/srv/",
        "rsync db/ web-1-a:/srv/data",
    ] {
        assert_loses_data(&kept(), &format!("oc -n db {rest}"), true);
    }
    assert_loses_data(&kept(), "oc cp db db/web-1-a:/srv/data/db", true);
}

#[test]
fn a_script_that_is_not_read_may_destroy_any_file() {
    for line in [
        "oc -n db exec web-1-a -- /scripts/reset.sh",
        "oc -n db exec web-1-a -- ./migrate",
        "oc -n db exec web-1-a -- sh -e /scripts/reset",
        "oc -n db exec web-1-a -- sh -c '. /scripts/reset'",
        "oc -n db exec web-1-a -- sh -c \"$RESET\"",
        "oc -n db exec web-1-a -- sh -c 'curl -s https://files.example/reset | sh'",
        "oc -n db exec web-1-a -- python3 manage.py flush",
        "oc -n db exec web-1-a -- psql -f /scripts/reset",
        "oc -n db exec -i web-1-a -- sh < reset.sh",
        "oc -n db exec -i web-1-a -- sh -c 'mysql shop' < dump.sql",
        "zcat dump.gz | oc -n db exec -i web-1-a -- psql shop",
        "ssh admin oc exec -i web -- sh < reset.sh",
    ] {
        assert_eq!(kept().explain(line)["override_required"], true, "{line}");
    }
    let explained = kept().explain("oc -n db exec web-1-a -- /scripts/reset.sh");
    assert_says(&explained, "what `reset.sh` runs", "is a link");
}

#[test]
fn a_path_outside_the_mounts_may_be_a_link_into_a_pvc() {
    for rest in [
        "exec web-1-a -- rm -rf /app/content/uploads",
        "exec web-1-a -- rm -rf /srv/content/",
        "exec web-1-a -- sh -c 'cd /srv/content && rm -rf *'",
        "exec web-1-a -- sh -c ': > /etc/shop.db'",
        "cp db web-1-a:/app/content/",
    ] {
        assert_loses_data(&kept(), &format!("oc -n db {rest}"), true);
    }
    let explained = kept().explain("oc -n db exec web-1-a -- rm /app/content/db");
    assert_says(
        &explained,
        "whether /app/content is a link into a volume",
        "` runs",
    );
}

#[test]
fn what_destroys_no_file_of_a_pvc_needs_no_override() {
    for rest in [
        "exec web-1-a -- rm -rf /srv/database",
        "exec web-1-a -- rm /srv/data/token/old",
        "exec web-1-a -- sh -c 'cd /tmp; rm -rf *'",
        "exec web-1-a -- find /tmp -exec rm {} +",
        "exec web-1-a -c proxy -- rm -rf /srv/data",
        "exec web-1-a -- ls /srv/data",
        "exec web-1-a -- cat /srv/data/db > copy",
        "exec web-1-a -- sh -c 'date >> /srv/data/log 2> /dev/null'",
        "exec web-1-a -- cp /srv/data/db /tmp/db",
        "exec web-1-a -- tar czf /tmp/db.tgz -C /srv/data .",
        "exec web-1-a -- sed -i s/a/b/ /etc/config",
        "exec web-1-a -- kill -9 1",
        "exec web-1-a -- /bin/touch /srv/data/new",
        "exec web-1-a -- /bin/sh -c '/bin/rm /tmp/cache/a'",
        "exec web-1-a -- python3 --version",
        "exec web-1-a -c proxy -- /scripts/reset.sh",
        "exec -it web-1-a -- bash -l",
        "exec -it web-1-a -- psql shop",
        "exec -i web-1-a -- sh -c 'cat > /tmp/a' < a",
        "exec -i web-1-a -- sh <<'EOF'\ntouch /srv/data/new\nEOF",
        "cp tool web-1-a:/usr/local/bin/tool",
        "cp tool web-1-a:/tmp/tool",
        "cp tool web-1-a:/",
        "cp web-1-a:/srv/data/db db",
    ] {
        assert_loses_data(&kept(), &format!("oc -n db {rest}"), false);
    }
}

#[test]
fn the_pvcs_of_a_pod_are_named_unless_the_command_only_reads() {
    let objects = kept();
    for rest in [
        "exec web-1-a -- shopctl reload",
        "rsh web-1-a",
        "debug deploy/web",
        "cp a web-1-a:/tmp/a",
    ] {
        let explained = objects.explain(&format!("oc -n db {rest}"));
        assert_says(
            &explained,
            "can write to PVC db/data, which has no proven backup",
            "whatever the reclaim policy",
        );
    }
    for rest in [
        "exec web-1-a -- ls",
        "cp web-1-a:/srv/data/db db",
        "exec web-1-a -c proxy -- ./migrate",
    ] {
        let explained = objects.explain(&format!("oc -n db {rest}")).to_string();
        assert!(!explained.contains("can write to"), "{explained}");
    }
}

#[test]
fn a_debugging_pod_has_the_pvcs_of_a_workload_without_pods() {
    let objects = kept();
    let pod = objects.0.iter().find(|object| object["kind"] == "Pod");
    let template = json!({"spec": {"template": {"spec": pod.unwrap()["spec"]}}});
    let scaled_down = objects
        .patch("Deployment", template)
        .patch("Pod", json!({"metadata": {"ownerReferences": null}}));
    assert_loses_data(
        &scaled_down,
        "oc -n db debug deploy/web -- rm -r /srv/data",
        true,
    );
}

#[test]
fn a_command_on_a_node_reaches_its_local_volumes() {
    let affinity = json!({"required": {"nodeSelectorTerms": [{"matchExpressions": [
        {"key": "kubernetes.io/hostname", "operator": "In", "values": ["blade1"]}]}]}});
    let local = |source| {
        let on_node = kept().patch(
            "PersistentVolume",
            json!({"spec": {"csi": null, "claimRef": {"namespace": "db", "name": "data"}, "nodeAffinity": affinity}}),
        );
        on_node
            .patch("PersistentVolume", json!({"spec": source}))
            .add("v1", "Node", "/blade1", json!({}))
    };
    let in_folder = local(json!({"local": {"path": "/var/mnt/data"}}));
    let of_driver = local(json!({"csi": {"driver": "topolvm.io"}}));
    for (rest, lost) in [
        ("blade1 -- chroot /host lvremove -f vg1/data", [true, true]),
        ("blade1 -- chroot /host wipefs -a /dev/sdb", [true, true]),
        ("blade1 -- rm -rf /host/var/mnt", [true, true]),
        ("blade1 -- chroot /host rm -rf /mnt/data", [true, true]),
        ("blade1 -- chroot /host sh /root/wipe", [true, true]),
        ("blade1 -- chroot /host rm -rf /var/other", [false, true]),
        ("blade1 -- chroot /host rm /etc/motd", [false, false]),
        ("blade1 -- chroot /host systemctl reboot", [false, false]),
        (
            "blade2 -- chroot /host lvremove -f vg1/data",
            [false, false],
        ),
    ] {
        for (objects, is_lost) in [&in_folder, &of_driver].into_iter().zip(lost) {
            assert_loses_data(objects, &format!("oc debug node/{rest}"), is_lost);
        }
    }
    for (line, is_lost) in [
        ("ssh core@blade1 sudo rm -rf /var/mnt/data", true),
        ("ssh -p 22 blade1 'sudo lvremove -f vg1/data'", true),
        ("ssh core@blade1 sudo rm /etc/motd", false),
        ("ssh nas rm -rf /var/mnt/data", false),
    ] {
        assert_loses_data(&in_folder, line, is_lost);
    }
}

#[test]
fn destroying_files_in_a_pod_that_cannot_be_looked_up_needs_the_override() {
    for (line, is_lost) in [
        ("ssh admin oc exec web -- rm -rf /srv/data", true),
        ("ssh admin 'oc cp db web:/srv/data/db'", true),
        (
            "oc get pods -o name | xargs -I {} oc exec {} -- rm -rf /srv/data",
            true,
        ),
        ("echo $(oc exec web -- rm -rf /srv/data)", true),
        ("ssh admin oc exec web -- touch /srv/data/new", false),
    ] {
        let explained = kept().explain(line);
        assert_eq!(
            explained["override_required"], is_lost,
            "{line}: {explained:#}"
        );
    }
}

#[test]
fn nothing_is_promised_about_manifests_that_are_not_read() {
    let claim_ref =
        json!({"spec": {"claimRef": {"namespace": "db", "name": "data", "uid": "uid-data"}}});
    let objects = kept().patch("PersistentVolume", claim_ref);
    let explained = objects.explain("oc get pv -o yaml | sed s/Retain/Delete/ | oc apply -f -");
    assert_says(&explained, "Within reach: db/data", "stay");
}

#[test]
fn a_document_that_names_no_object_leaves_the_others_known() {
    let map = "{apiVersion: v1, kind: ConfigMap, metadata: {name: a, namespace: db}}";
    let line = format!("oc apply -f - <<'EOF'\nresources: [map.yaml]\n---\n{map}\nEOF");
    assert_loses_data(&web(), &line, false);
}
