use base64::{Engine, engine::general_purpose::STANDARD};

use super::secrets_in_file;

/// Stands for a secret in the texts below.
const MARK: char = '§';
const VALUE: &str = "Made4Up5Value6";

fn lines(path: &str, text: &str) -> Vec<usize> {
    let found = secrets_in_file(path, text).into_iter();
    found.map(|secret| secret.line).collect()
}

/// Asserts that the findings are on the lines that have the mark. `¶` is the secret in base64.
#[track_caller]
fn assert_marked(path: &str, text: &str) {
    let marked = text
        .lines()
        .zip(1..)
        .filter(|(line, _)| line.contains([MARK, '¶']));
    let expected: Vec<usize> = marked.map(|(_, number)| number).collect();
    let text = text
        .replace(MARK, VALUE)
        .replace('¶', &STANDARD.encode(VALUE));
    assert_eq!(lines(path, &text), expected, "{path}:\n{text}");
}

fn secret(field: &str, entries: &str) -> String {
    let indented: String = entries.lines().map(|line| format!("  {line}\n")).collect();
    format!("apiVersion: v1\nkind: Secret\nmetadata:\n  name: db\n{field}:\n{indented}")
}

fn pem(kind: &str, body: &str) -> String {
    let label = format!("{kind}PRIVATE KEY-----");
    format!("-----BEGIN {label}\n{body}\n-----END {label}\n")
}

fn key_material() -> String {
    STANDARD.encode(Vec::from_iter((0..48_u8).map(|byte| byte.wrapping_mul(37))))
}

#[test]
fn a_secret_is_found_wherever_its_manifest_stands() {
    for text in [
        "kind: Secret\ndata:\n  password: ¶\n  anything: ¶",
        "stringData:\n  password: '§' # the old one\nkind: \"Secret\"",
        "kind: Secret\nstringData:\n    token: &token §\n    same: *token",
        "kind: ConfigMap\ndata:\n  a: b1b2b3b4\n---\nkind: Secret\nstringData:\n  a: §\n---\ndata:\n  a: c1c2c3c4",
        "items:\n- data:\n    a: b1b2b3b4\n  kind: ConfigMap\n- data:\n    a: ¶\n  kind: Secret\n- data:\n    a: c1c2c3c4",
        "{{- if .Values.db }}\nkind: Secret\nstringData:\n{{- with .Values.a }}\n  a: {{ . }}\n{{- end }}\n  b: §\n{{- end }}",
        "Apply this:\n\n```yaml\nkind: Secret\nstringData:\n  password: §\n```\ndata:\n  a: b1b2b3b4",
        "cat <<EOF | oc apply -f -\nkind: Secret\nstringData:\n  user: $USER\n  password: §\nEOF",
        "{\n  \"data\": {\n    \"password\": \"¶\"\n  },\n  \"kind\": \"Secret\"\n}",
        r#"{"kind":"List","items":[{"kind":"Secret","data":{"password":"¶"}}]}"#,
        "kind: Secret\nstringData: {user: app, password: §}",
        "secretGenerator:\n- name: db\n  literals:\n  - username=app\n  - password=§\nconfigMapGenerator:\n- literals:\n  - a=b1b2b3b4",
    ] {
        assert_marked("any.file", text);
    }
}

#[test]
fn a_file_or_a_url_in_a_secret_counts_if_it_has_a_secret() {
    for value in [
        "url: postgres://app:§@db/app".into(),
        "config.yaml: |\n  db:\n    password: §".into(),
        "password: |-\n  §".into(),
        "password:\n  §".into(),
        format!(
            ".dockerconfigjson: '{}'",
            r#"{"auths":{"r.example":{"password":"§"}}}"#
        ),
    ] as [String; 5]
    {
        let text = secret("stringData", &value.replace(MARK, VALUE));
        assert_eq!(lines("a.yaml", &text), [6], "{text}");
    }
    let bytes = secret("data", &format!("keystore: {}", key_material()));
    assert_eq!(lines("a.yaml", &bytes), [6]);
}

#[test]
fn references_placeholders_ciphertexts_and_settings_pass() {
    for entry in [
        "password: ${DB_PASSWORD}",
        "password: $DB_PASSWORD",
        "password: \"{{ .Values.password | b64enc }}\"",
        "password: <path:kv/data/db#password>",
        "password: op://lab/db/password",
        "password: vault:secret/data/db#password",
        "password: $oidc:clientSecret",
        "password: ENC[AES256_GCM,data:Zm9v12,iv:YmFy34,type:str]",
        "password: !vault |\n  $ANSIBLE_VAULT;1.1;AES256\n  3030aa",
        "password: CHANGE_ME",
        "password: your-password-here",
        "password: __PASSWORD__",
        "password: xxxxxxxx",
        "password: UPDATE_DB_PASSWORD",
        "password: '%s'",
        "config: |\n  user: app\n  secret_key: $SECRET_KEY\" | oc create -f -",
        "S3_BUCKET: backups2\nPOSTGRES_DB: shop",
        "notes: |\n  Set these:\n  DB_PASSWORD: admin",
        "password: ''",
        "password: # set by hand",
        "url: https://charts.example/stable\ntype: helm\nname: stable\nproject: default\nenableOCI: 'true'",
        "username: admin\nhost: db.shop.svc\nport: '5432'",
        "url: postgres://app:${PASSWORD}@db/app",
        "config: '{\"tlsClientConfig\":{\"insecure\":false}}'",
        "alertmanager.yaml: |\n  route:\n    receiver: none\n  token: '{{ .token }}'",
    ] {
        assert_marked("a.yaml", &secret("stringData", entry));
    }
    let certificate = format!(
        "-----BEGIN CERTIFICATE-----\n{}\n-----END CERTIFICATE-----",
        key_material()
    );
    for value in ["changeme", "<path:kv/data/db#password>", "", &certificate] {
        assert_marked(
            "a.yaml",
            &secret("data", &format!("value: {}", STANDARD.encode(value))),
        );
    }
    for other in [
        "kind: SealedSecret\nspec:\n  encryptedData:\n    password: AgBy3i4OJSWK1PiTySYZZA9rO43cGDEq",
        "kind: ExternalSecret\nspec:\n  data:\n  - secretKey: password\n    remoteRef:\n      key: db1creds",
        "certificateRefs:\n- kind: Secret\n  name: web-tls\ndata:\n  a: b1b2b3b4",
    ] {
        assert_marked("a.yaml", other);
    }
}

#[test]
fn a_private_key_is_found_in_any_form_unless_it_is_encrypted() {
    let material = key_material();
    let key = pem("", &material);
    let of_ssh = |cipher: &str| {
        let start = [
            b"openssh-key-v1\0\0\0\0".as_slice(),
            cipher.as_bytes(),
            material.as_bytes(),
        ];
        pem("OPENSSH ", &STANDARD.encode(start.concat()))
    };
    let age = format!(
        "AGE-SECRET-KEY-1{}",
        &"QPZRY9X8GF2TVDW0S3JN54KHCE6MUA7L".repeat(2)[..58]
    );
    for text in [
        key.clone(),
        pem("RSA ", &material).replace('\n', "\n    "),
        format!(r#""private_key": "{}","#, key.replace('\n', "\\n")),
        format!("client-key-data: {}", STANDARD.encode(&key)),
        of_ssh("\x04none"),
        age,
    ] {
        assert_eq!(lines("any", &format!("first\n{text}")), [2], "{text}");
    }
    for text in [
        pem("ENCRYPTED ", &material),
        pem(
            "RSA ",
            &format!("Proc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,00\n\n{material}"),
        ),
        of_ssh("\x0aaes256-ctr"),
        pem("", "..."),
        pem("", &"X".repeat(64)),
        pem(
            "",
            "paste the key of your service account here, with all of its lines and without any quotes",
        ),
        format!("AGE-SECRET-KEY-1{}", "X".repeat(58)),
    ] {
        assert_marked("any", &text);
        assert_marked(
            "any",
            &secret(
                "stringData",
                &format!("key: |\n  {}", text.replace('\n', "\n  ")),
            ),
        );
    }
}

#[test]
fn only_the_secrets_of_an_env_file_count() {
    let text = "# DB_PASSWORD=old1value\nTZ=Europe/Berlin\nDB_PASSWORD=§\nexport API_TOKEN=\"§\"\nURL=redis://:§@cache\n\
        SMTP_PASSWORD=\nJWT_SECRET=${JWT}\nKEY_FILE=/run/key\nADMIN_PASSWORD=changeme\nTOKEN=ENC[AES256_GCM,data:Zm9v12]";
    for path in [
        ".env",
        "app/.env.production",
        "db.env",
        ".envrc",
        ".env.example",
    ] {
        assert_marked(path, text);
    }
    assert_eq!(lines(".env", "DB_PASSWORD=postgres"), [1]);
    assert_marked(".env.example", "DB_PASSWORD=postgres");
    assert_marked("environment.md", "DB_PASSWORD=postgres");
}

#[test]
fn in_a_page_or_a_sample_only_a_generated_value_counts() {
    let text = secret("stringData", "password: letmein\ntoken: §");
    assert_eq!(lines("db.yaml", &text.replace(MARK, VALUE)), [6, 7]);
    for path in ["docs/setup.md", "db.example.yaml"] {
        assert_marked(path, &text);
    }
}

#[test]
fn a_secret_keeps_its_digest_when_it_moves() {
    let digest = |text: &str| secrets_in_file(".env", text)[0].digest;
    assert_eq!(digest("TOKEN=made1up"), digest("A=b\nTOKEN='made1up'"));
    assert_ne!(digest("TOKEN=made1up"), digest("TOKEN=made2up"));
}

proptest::proptest! {
    #[test]
    fn any_text_gives_lines_that_it_has(
        text in r#"(kind: Secret|data:|stringData:|secretGenerator:|literals:|- |---|a1=|\||é|[ \n:"{}&*$]){0,40}"#
    ) {
        let found = lines(".env", &text);
        proptest::prop_assert!(found.iter().all(|line| (1..=text.lines().count()).contains(line)));
    }
}
