//! The log formats of the driver, its proxy and the CSI sidecars.

use jiff::Timestamp;
use serde_json::{Value, json};

use crate::lab::{objects::text, world::World};

pub(crate) const NAMESPACE: &str = "democratic-csi";
/// The container of the driver itself.
pub(crate) const DRIVER: &str = "csi-driver";

/// Writes to the logs of one pod, at one time.
pub(super) struct Recorder<'a> {
    pub world: &'a World,
    pub pod: &'a Value,
    pub at: Timestamp,
}

impl Recorder<'_> {
    /// Records a gRPC call in the proxy and the driver, with its response or its error.
    pub(super) fn call(
        &self,
        service: &str,
        method: &str,
        request: &Value,
        result: Result<&Value, &str>,
    ) {
        let path = format!("/csi.v1.{service}/{method}");
        let time = self.at.strftime("%Y/%m/%d %H:%M:%S");
        self.write(
            "csi-proxy",
            &format!("{time} request (://localhost) POST {path} HTTP/2.0"),
        );
        let about = format!("driver: FreeNASApiDriver method: {method}");
        let call = json!({"path": path, "metadata": {}, "request": request, "cancelled": false});
        self.driver("info", &format!("new request - {about} call: {call}"));
        match result {
            Ok(response) => self.driver(
                "info",
                &format!("new response - {about} response: {response}"),
            ),
            Err(error) => self.driver("error", &format!("handler error - {about} error: {error}")),
        }
    }

    pub(super) fn driver(&self, level: &str, message: &str) {
        let time = format!("{:.3}", self.at);
        let record = json!({"host": self.name(), "level": level, "message": message, "service": "democratic-csi", "timestamp": time});
        self.write(DRIVER, &record.to_string());
    }

    pub(super) fn klog(&self, container: &str, severity: char, source: &str, message: &str) {
        self.write(
            container,
            &format!("{severity}{} {source}] {message}", klog_header(self.at)),
        );
    }

    pub(super) fn name(&self) -> &str {
        text(self.pod, "/metadata/name")
    }

    fn write(&self, container: &str, line: &str) {
        self.world
            .append_log(NAMESPACE, self.name(), container, self.at, line);
    }
}

/// Returns the time and the process ID, which follow the severity in a line of klog.
pub(crate) fn klog_header(at: Timestamp) -> String {
    at.strftime("%m%d %H:%M:%S.%6f       1").to_string()
}
