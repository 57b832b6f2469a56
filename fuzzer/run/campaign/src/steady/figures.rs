//! The measurements of a steady execution, as text and as JSON.

use super::SteadyExecution;
use misrule_engine::Failure;
use misrule_files::shown::headline;
use misrule_report::terminal::{clean, grouped};
use serde_json::{Map, Value, json};
use std::fmt::Write;

/// The quantiles of stable latencies, in percent.
const QUANTILES: [(&str, u64); 5] = [("min", 0), ("median", 50), ("p95", 95), ("p99", 99), ("max", 100)];

#[expect(clippy::cast_precision_loss, reason = "counts of one execution are small")]
fn ratio(part: u64, whole: u64) -> Option<f64> {
    (whole > 0).then(|| part as f64 / whole as f64)
}

/// A percentile of a histogram, which is given as sorted pairs of value and count.
fn quantile(counted: &[(u64, u64)], percent: u64) -> Option<u64> {
    let all: u64 = counted.iter().map(|(_, count)| count).sum();
    let rank = (all * percent / 100).min(all.checked_sub(1)?);
    let mut seen = 0;
    counted.iter().find_map(|(value, count)| {
        seen += count;
        (seen > rank).then_some(*value)
    })
}

fn rate_unit(rate: f64) -> &'static str {
    if (rate - 1.0).abs() < f64::EPSILON { "request/s" } else { "requests/s" }
}

impl SteadyExecution {
    fn operations(&self) -> u64 {
        self.traffic.requests.iter().map(|requests| requests.asked).sum()
    }

    fn succeeded(&self) -> u64 {
        self.traffic.requests.iter().map(|requests| requests.succeeded).sum()
    }

    /// The share of requests that succeeded; 1 without any.
    pub(super) fn share(&self) -> f64 {
        ratio(self.succeeded(), self.operations()).unwrap_or(1.0)
    }

    fn per_operation(&self, messages: u64) -> Option<f64> {
        ratio(messages, self.operations())
    }

    fn latencies(&self) -> Option<Vec<(&'static str, u64)>> {
        let one = |(name, percent)| Some((name, quantile(&self.traffic.stable_after, percent)?));
        QUANTILES.into_iter().map(one).collect()
    }

    /// The measurements as lines for the terminal.
    pub(crate) fn in_words(&self) -> String {
        let options = &self.options;
        let traffic = &self.traffic;
        let took = self.took.as_secs_f64();
        let seconds = options.seconds;
        let rate = options.rate;
        let unit = rate_unit(rate);
        let operations = grouped(self.operations());
        let mut out = format!("steady      {seconds} s at {rate} {unit} without faults, in {took:.1} s\n");
        if self.is_stopped() {
            let all = rate * f64::from(seconds as u32);
            let _ = writeln!(
                out,
                "stopped     after {operations} of about {all:.0} operations; the figures are of that part"
            );
        }
        let share = ratio(self.succeeded(), self.operations())
            .map(|share| format!(", of which {:.2} % succeeded", share * 100.0));
        let _ = writeln!(out, "operations  {operations}{}", share.unwrap_or_default());
        if let [Some(all), Some(servers)] =
            [traffic.messages, traffic.between_nodes].map(|n| self.per_operation(n))
        {
            let _ = writeln!(out, "msgs-per-op {all:.2} in all, {servers:.2} between servers");
        }
        if let Some(latencies) = self.latencies() {
            let each: Vec<String> =
                latencies.iter().map(|(name, millis)| format!("{name} {millis}")).collect();
            let _ = writeln!(out, "stable      {} (latency in ms)", each.join(", "));
        }
        if let Some(Failure { violation, .. }) = &self.failure {
            let _ = writeln!(out, "failed      {}: {}", violation.property, clean(headline(violation)));
            out.push_str("            the campaign will spend a few seconds looking for a shorter failure\n");
        }
        out
    }

    /// The measurements as JSON.
    pub fn json(&self) -> Value {
        let messages = |count| json!({ "count": count, "per_operation": self.per_operation(count) });
        let latencies = self.latencies().map(|all| {
            all.into_iter().map(|(name, millis)| (name.to_owned(), millis.into())).collect::<Map<_, _>>()
        });
        json!({
            "verdict": self.verdict().word_and_code().0,
            "property": self.failure.as_ref().map(|failure| &failure.violation.property),
            "stopped": self.is_stopped(),
            "load_seconds": self.options.seconds,
            "rate": self.options.rate,
            "seconds": self.took.as_secs_f64(),
            "operations": self.operations(),
            "succeeded": self.succeeded(),
            "ok_fraction": self.share(),
            "messages": {
                "all": messages(self.traffic.messages),
                "servers": messages(self.traffic.between_nodes),
            },
            "stable_latencies_ms": latencies,
        })
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn quantiles_are_values_that_occurred() {
        let counted = [(0, 2), (40, 7), (900, 1)];
        let found = [0, 19, 20, 50, 89, 90, 100].map(|percent| super::quantile(&counted, percent));
        assert_eq!(found, [0, 0, 40, 40, 40, 900, 900].map(Some));
        assert_eq!(super::quantile(&[], 50), None);
    }

    #[test]
    fn a_rate_of_one_is_singular() {
        assert_eq!([0.5, 1.0, 2.0].map(super::rate_unit), ["requests/s", "request/s", "requests/s"]);
    }
}
