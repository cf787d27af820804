//! Configuration files and logs are masked in the same way in every view. `§` marks a secret.

use serde_json::json;

use crate::mask::{
    LogMasker, Masked, OutputMasker, mask_across_lines, mask_config_value, mask_keeping_lines,
    sanitize,
};

/// One secret that looks generated, and one that does not.
const SECRETS: [&str; 2] = ["Made4Up5Value6", "swordfish"];

#[rustfmt::skip]
const FILES: &[(&str, &str)] = &[
    ("app.yaml", "api_keys:\n  - §\n  - \"§\" # old\nport: 8080\n"),
    ("app.yaml", "auth:\n  apiKeys:\n  - name: ci\n    key: §\n  mode: strict\n"),
    ("app.yaml", "tokens:\n  ci: §\n  teams:\n    red: §\nlevel: debug\n"),
    ("app.yaml", "credentials: {user: bob, pass: §}\npasswords: [§, '§']\n"),
    ("app.yaml", "smtp_password:\n  §\nkey:\n  password: >-\n    §\n    §\n  port: 25\n"),
    ("app.yaml", "token:\n  ttl: 1h\n  value: §\n  issuer: shop\n"),
    ("app.yaml", "args:\n- --token\n- §\n- --port\nenv:\n- name: DB_PW\n  value: |\n    §\n"),
    ("app.yaml", "users:\n  - alice:§\n  - system:admin\npassword: ${DB:-§}\n"),
    ("app.json", "{\n  \"tokens\": {\n    \"ci\": \"§\"\n  },\n  \"apiKeys\": [\n    \"§\",\n    \"§\"\n  ],\n  \"port\": 8080\n}\n"),
    ("app.json", "{\"tokens\":{\"ci\":\"§\",\"all\":[\"§\"]},\"mode\":\"fast\"}\n"),
    ("secrets.json", "{\"stripe\": \"§\"}\n"),
    ("app.toml", "api_keys = [\n\"§\",\n]\npassword = \"\"\"\n§\n\"\"\"\n[tokens]\nci = \"§\"\n[server]\nmode = \"fast\"\n"),
    ("app.properties", "app.tokens.ci=§\napp.api-keys[0]=§\napp.mode=fast\n"),
    (".pgpass", "db:5432:app:app:§\n*:*:*:backup:§\n"),
    ("userlist.txt", "\"app\" \"§\"\n"),
    ("users.txt", "alice:§\nbob:§\n"),
    ("users.csv", "name,password,role\nalice,§,admin\n"),
    ("users.acl", "user app on >§ ~* +@all\n"),
    ("app.xml", "<property name=\"db.password\" value=\"§\"/>\n<add key=\"SmtpPassword\" value=\"§\"/>\n"),
    ("app.xml", "<add value=\"§\" key=\"ApiKey\"/>\n<entry key=\"password\">§</entry>\n"),
    ("app.xml", "<property>\n  <name>fs.s3a.secret.key</name>\n  <value>§</value>\n</property>\n"),
    ("app.xml", "<property\n  name=\"password\"\n  value=\"§\"/>\n<pass><![CDATA[§]]></pass>\n"),
    ("app.xml", "<password>\n  §\n</password>\n<apiKeys>\n  <string>§</string>\n</apiKeys>\n"),
    ("config.php", "define( 'DB_PASSWORD', '§' );\ndefine(\n  \"API_KEY\",\n  \"§\"\n);\n$token = getenv('API_TOKEN') ?: '§';\n"),
    ("settings.py", "SECRET_KEY = os.environ.get('SECRET_KEY', '§')\nget(url, auth=('bob', '§'))\n"),
    ("app.js", "const password = process.env.DB_PASSWORD || '§';\nclient.setPassword(\"§\");\n"),
    ("nginx.conf", "location / {\n  proxy_set_header X-Api-Key §;\n  set $api_token \"§\";\n  fastcgi_param DB_PASSWORD §;\n}\n"),
    ("haproxy.cfg", "  stats auth admin:§\n  user bob insecure-password § groups ops\n  http-request set-header X-Auth-Token §\n"),
    ("httpd.conf", "SetEnv DB_PASSWORD §\nRequestHeader set X-Api-Key \"§\"\nAuthLDAPBindPassword §\n"),
    ("fluent-bit.conf", "[OUTPUT]\n    Name es\n    HTTP_Passwd §\n\tHost logs \n"),
    ("app.yaml", "jwt:\n  secret: §\nclient_secrets:\n- §\nbasic_auth_users:\n  alice: §\ntls:\n  secret: web-tls\n"),
    ("app.ini", "[client]\npassword=§\nsecret = §\nhost = db\n"),
    ("haproxy.cfg", "acl known req.hdr(X-Api-Key) -m str §\ncookie SERVER insert indirect\n"),
    ("rabbitmq.config", "[{rabbit, [{default_pass, <<\"§\">>}]}].\n"),
];

#[rustfmt::skip]
const HARMLESS_FILES: &[(&str, &str)] = &[
    ("PASSWORD_ENCRYPTION", "scram-sha-256"),
    ("PASSWORD_HASHER", "PBKDF2PasswordHasher"),
    ("CACHE_KEY", "v3-articles-20250101"),
    ("ROUTING_KEY", "orders.created"),
    ("SECRET_STORE", "1password"),
    ("app.yaml", "partition_key: tenantId2025\nsort_keys: [createdAt2, id]\nmax_tokens: 4096\npassword_hash: bcrypt\n"),
    ("app.yaml", "1password:\n  vault: homelab\nexternal-secrets:\n  mode: strict\nimagePullSecrets:\n- regcred\n"),
    ("app.yaml", "password:\n  secretKeyRef:\n    name: db\n    key: main\ncookie:\n  sameSite: lax\nsecrets:\n- name: db\n  key: user\n"),
    ("app.yaml", "password: ${DB_PASSWORD}\ntoken: {{ .Values.token }}\ntokens: []\ndb:\n  password: !secret db\n"),
    ("settings.py", "PASSWORD = os.environ['DB_PASSWORD']\ntoken = config.get('api_token')\n"),
    ("nginx.conf", "proxy_pass backend;\nproxy_set_header Authorization $http_authorization;\nproxy_set_header X-Token \"Bearer $token\";\n"),
    ("app.xml", "<property name=\"password.min\" value=\"8\"/>\n<name>user</name><value>bob</value>\n"),
    ("hosts", "2001:4860:4860:0:0:0:0:8888 dns\n"),
];

#[rustfmt::skip]
const LOGS: &[&str] = &[
    "INFO config dump:\n  smtp_password:\n    §\nINFO token: expired at 12:00\n",
    "12:00:01 INFO api_keys:\n12:00:01 INFO   - §\n12:00:02 INFO ready\n",
    "NAME               VALUE\nauth.rootPassword  §\nimage.tag          4f1c9ab\ntokens.ci          §\n",
    "Key        Value\n---        -----\npassword   §\nusername   bob\n",
    " user | password\n------+---------\n bob  | §\n",
    "auth.rootPassword  §\n",
    "headers=map[Authorization:[Token §] X-Api-Key:[§]]\n",
    "{\"msg\":\"loaded\",\"api_keys\":[\"§\",\"§\"]}\n",
    "NAME          TYPE\ndb-password   Opaque\n",
    "ERROR cannot refresh the token:\n    connection refused\ntoken expired\n",
    "invalid credentials: [token has expired, no such user]\n",
];

pub(super) fn as_output(command: &str, output: &str) -> String {
    let mut masker = OutputMasker::stdout(command);
    let mut lines: Vec<String> = output
        .lines()
        .filter_map(|line| masker.mask(line))
        .collect();
    lines.extend(masker.finish());
    lines.join("\n") + "\n"
}

fn indented(text: &str) -> String {
    text.lines().flat_map(|line| ["    ", line, "\n"]).collect()
}

/// Returns a file as each view shows it, and what that view should show.
fn views(name: &str, text: &str, expected: &str) -> Vec<(String, String)> {
    let mut object = json!({"kind": "ConfigMap", "data": {name: text}});
    sanitize(&mut object);
    let output = |format: &dyn Fn(&str) -> String| {
        (
            as_output("kubectl get cm a", &format(text)),
            format(expected),
        )
    };
    let manifest = object["data"][name].as_str().unwrap();
    let shown = mask_config_value(name, text);
    let mut views = vec![
        (shown.to_string(), expected.into()),
        (Masked::printed(&shown).into_string(), expected.into()),
        (manifest.into(), expected.into()),
        output(&|text| format!("{name}:\n----\n{}\n", text.trim_end())),
        output(&|text| format!("  \"data\": {{\n    \"{name}\": {}\n", json!(text))),
    ];
    if text.contains('\n') {
        views.push(output(&|text| {
            format!("data:\n  {name}: |\n{}", indented(text))
        }));
    }
    views
}

#[track_caller]
fn assert_all_equal(pairs: impl Iterator<Item = (String, String)>) {
    let wrong: Vec<_> = pairs
        .filter(|(shown, expected)| shown != expected)
        .collect();
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn a_file_loses_its_secrets_and_nothing_else_in_every_view() {
    assert_all_equal(FILES.iter().flat_map(|(name, text)| {
        let expected = text.replace('§', "***");
        let values = SECRETS.into_iter().chain(["***"]);
        values.flat_map(move |secret| views(name, &text.replace('§', secret), &expected))
    }));
}

#[test]
fn settings_and_references_stay_in_every_view() {
    assert_all_equal(
        HARMLESS_FILES
            .iter()
            .flat_map(|(name, text)| views(name, text, text)),
    );
}

#[test]
fn a_log_is_masked_in_the_same_way_whole_streamed_and_in_excerpts() {
    let cases = LOGS
        .iter()
        .flat_map(|log| SECRETS.map(|secret| (log, secret)));
    assert_all_equal(cases.flat_map(|(log, secret)| {
        let text = log.replace('§', secret);
        let mut masker = LogMasker::default();
        let streamed = text.lines().map(|line| masker.mask(line) + "\n").collect();
        let mut shown = vec![
            mask_keeping_lines(&text).into_owned(),
            streamed,
            as_output("argocd app get a --show-params", &text),
        ];
        // Without its header, a row of two cells is a name and its value.
        if !log.contains("TYPE") {
            let prepared = mask_across_lines(&text);
            let entries = prepared.lines().map(Masked::log_entry);
            shown.push(entries.map(|entry| entry.into_string() + "\n").collect());
        }
        shown
            .into_iter()
            .map(|shown| (shown, log.replace('§', "***")))
    }));
}

#[test]
fn a_generated_word_after_an_announcement_is_masked() {
    let log = "Use this password to log in:\n\nMade4Up5Value6\nready\n";
    assert_eq!(mask_across_lines(log), log.replace(SECRETS[0], "***"));
}

#[test]
fn a_folded_string_is_masked_whole_and_stays_folded_without_a_secret() {
    let folded =
        "data:\n  a.yaml: \"mode: fast \\ntokens:\\n  ci:\n    swordfish\\n\"\nkind: ConfigMap\n";
    let expected = "data:\n  a.yaml: \"mode: fast \\ntokens:\\n  ci: ***\\n\"\nkind: ConfigMap\n";
    assert_eq!(as_output("oc get cm a -o yaml", folded), expected);
    let harmless = folded.replace("tokens", "fishes");
    assert_eq!(as_output("oc get cm a -o yaml", &harmless), harmless);
    let cut = "data:\n  a.yaml: \"tokens:\\n  ci:\n    swordfish\\nmode:\n";
    assert!(!as_output("oc get cm a -o yaml", cut).contains("swordfish"));
}

#[test]
fn the_output_of_kubectl_keeps_what_is_no_secret() {
    let pod = "spec:\n  containers:\n  - args:\n    - --token\n    - §\n    env:\n    - name: DB_PASSWORD\n      \
        value: § \n        §\n    - name: MODE\n      value: fast\n  volumes:\n  - projected:\n      sources:\n      \
        - serviceAccountToken:\n          expirationSeconds: 3607\n          path: token\n  - secret:\n      \
        secretName: db\n";
    let shown = as_output("oc get pod a -o yaml", &pod.replace('§', SECRETS[1]));
    assert_eq!(shown, pod.replace('§', "***"));
}

#[test]
fn a_wrapped_note_about_a_store_and_a_harmless_command_stay() {
    for note in [
        "  · ClusterSecretStore 1password: from\n    a/b.yaml.",
        "Store vault-token: from",
        "1password: ready",
    ] {
        assert_eq!(&*Masked::printed(note), note);
    }
    let command =
        "helm upgrade a ./b --set child=false,db.existingSecret=db1 --set CACHE_KEY=v2-a-20250101";
    assert_eq!(&*Masked::command(command), command);
}
