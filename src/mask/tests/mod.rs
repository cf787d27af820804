mod files;
mod properties;

use serde_json::json;

use super::*;

#[test]
fn secrets_are_masked_in_every_location() {
    let variable = |name: &str, value: &str| json!({"env": [{"name": name, "value": value}]});
    let pem = format!("-----BEGIN {}-----\nhunter2", "PRIVATE KEY");
    for mut object in [
        json!({"kind": "Secret", "metadata": {"managedFields": ["hunter2"]}, "data": {"k": "hunter2"}}),
        json!({"kind": "Route", "spec": {"tls": {"key": pem}}}),
        variable("DB_PASSWORD", "hunter2"),
        variable("RCLONE_PASS", "hunter2"),
        variable("Authorization", "Bearer hunter2"),
        variable("DATABASE_URL", "postgres://riven:hunter2@db:5432/riven"),
        json!({"args": ["--cookie-secret=hunter2", "--requirepass", "hunter2"]}),
        json!({"command": ["sh", "-c", "PGPASSWORD=hunter2 psql"]}),
        json!({"volumes": [{"cloudInitNoCloud": {"userData": "password: hunter2"}}]}),
        json!({"helm": {"valuesObject": {"driver": {"apiKey": "hunter2"}}}}),
        json!({"history": [{"helm": {"values": "secrets:\n  db: |\n    hunter2\n"}}]}),
        json!({"helm": {"values": "password: [hunter2"}}),
        json!({"helm": {"parameters": [{"name": "auth.password", "value": "hunter2"}]}}),
        json!({"metadata": {"annotations": {"example.com/api-token": "hunter2"}}}),
        json!({"kind": "Route", "spec": {"tls": {"key": "hunter2"}}}),
        json!({"args": ["-a", "hunter2"], "command": ["redis-cli"]}),
        json!({"args": ["--password", "my hunter2", "--token=my hunter2"]}),
        json!({"mountOptions": ["username=me", "password=hunter2"]}),
        json!({"httpGet": {"path": "/ping?apikey=hunter2"}}),
        json!({"httpHeaders": [{"name": "Cookie", "value": "id=hunter2"}]}),
        json!({"status": {"message": "cannot reach amqp://app:hunter2@mq"}}),
        variable("PLEX_CLAIM", "claim-Xhunter2"),
        variable("CONFIG", r#"[{"value":"hunter2","name":"TOKEN"}]"#),
        variable("MANIFEST", r#"{"kind":"Secret","data":{"a":"hunter2"}}"#),
    ] {
        sanitize(&mut object);
        assert!(!object.to_string().contains("hunter2"), "{object}");
    }
}

#[test]
fn both_kinds_of_mask_are_counted() {
    assert_eq!(count_masks("***** a=*** b=*** (not shown)"), 3);
}

#[test]
fn fields_needed_for_diagnosis_are_kept() {
    let object = json!({
        "env": [{"name": "HOME", "value": "/tmp"}, {"name": "TOKEN_FILE", "value": "/run/token"}],
        "args": ["--csi-name=org.democratic-csi.nfs", "--show-token", "--port", "80"],
        "volumes": [{"secret": {"secretName": "riven"}}],
        "imageID": "docker-pullable://registry.lab:5000/plex@sha256:12",
        "helm": {"values": "image:\n  tag: next\n", "valuesObject": {"existingSecret": "db-auth"}},
        "envs": [{"name": "DB_PASSWORD", "value": ""}, {"name": "USE_TOKEN", "value": "true"}],
        "secretKeyRef": {"name": "db-5f8g7h9k2m", "key": "password1"},
        "annotations": {"nginx.ingress.kubernetes.io/auth-secret": "basic-auth"},
        "parameters": {"csi.storage.k8s.io/node-stage-secret-name": "smbcreds1"},
        "matchLabels": {"example.com/token": "blue"},
        "topologyKey": "kubernetes.io/hostname",
        "hard": {"count/secrets": "1000"},
    });
    let mut shown = object.clone();
    sanitize(&mut shown);
    assert_eq!(shown, object);
}

#[test]
fn what_a_command_pipes_into_a_secret_is_masked() {
    for line in [
        "echo -n § | oc create secret generic a -n shop --from-file=password=/dev/stdin",
        "printf '%s' \"§ b\" | base64 -d | kubectl create secret generic a --from-file=x=/dev/stdin",
        "oc create secret generic a --from-file=x=<(echo §)",
        "oc create secret generic a --from-file=x=/dev/stdin <<< §",
        "echo § | kubeseal --raw --name a",
        "oc exec deploy/web -- htpasswd -b /tmp/h admin §",
        "htpasswd -c -B -C 10 -b users.htpasswd admin §",
        "htpasswd -nbB admin § | tee users",
    ] {
        let masked = Masked::command(&line.replace('§', "hunter2"));
        assert!(
            !masked.contains("hunter2") && masked.contains(INLINE_MASK),
            "{masked}"
        );
    }
    let harmless = "echo db | xargs oc get secret";
    assert_eq!(&*Masked::command(harmless), harmless);
}

#[test]
fn a_saved_log_or_file_hides_what_the_screen_hides() {
    for text in [
        "ERROR \x1b[36mpassword\x1b[0m=§\n",
        "ERROR iscsiadm -m node -o update -n node.session.auth.password -v §\n",
        "key \"ext\" { algorithm hmac-sha256; secret \"§\"; };\n",
        "auths:\n  lab:\n    community: §\n",
    ] {
        let text = text.replace('§', "hunter");
        let masked = mask_log(&text);
        assert!(
            !masked.contains("hunter") && masked.lines().count() == text.lines().count(),
            "{masked}"
        );
    }
    assert_eq!(mask_text("community: 65000:100"), "community: 65000:100");
}

#[test]
fn printed_text_cannot_steer_a_terminal() {
    let text = "a\u{202e}b\u{9b}c\u{e0041}";
    assert_eq!(&*Masked::printed(text), "a\u{fffd}b\u{fffd}c\u{fffd}");
    let object = json!({"message": text});
    let printed = Masked::printed(&object.to_string()).into_string();
    assert!(printed.is_ascii(), "{printed}");
    assert_eq!(serde_json::from_str::<Value>(&printed).unwrap(), object);
}
