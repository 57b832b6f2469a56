//! rumqttd on n1, with its own threads. Each node has a client of rumqttc with a persistent session, which
//! must get each publisher's messages on a topic in order and without gaps, until the broker crashes.

use misrule::Below;
use misrule_tokio::{Answer, Node, Service, per_execution, per_node};
use rumqttc::{AsyncClient, Event, EventLoop, MqttOptions, Packet, QoS::AtLeastOnce};
use rumqttd::{Broker, Config, ConnectionSettings, RouterConfig, ServerSettings};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

type Shared = Arc<tokio::sync::Mutex<Option<(AsyncClient, EventLoop)>>>;
type Result<T> = std::result::Result<T, Box<dyn std::error::Error + Send + Sync>>;

#[derive(Clone, Copy, serde::Deserialize)]
enum Request {
    Publish(Below<2>),
    Subscribe(Below<2>),
    Unsubscribe(Below<2>),
    Reconnect,
}

#[derive(Default)]
struct History {
    /// The publisher and the topic of each message. Its index is its payload.
    sent: Vec<(String, u32)>,
    acknowledged: BTreeSet<usize>,
    received: BTreeSet<(String, usize)>,
    /// The first message that a client's subscription covers, or `None` before its SUBACK.
    since: BTreeMap<(String, u32), Option<usize>>,
}

impl History {
    /// The acknowledged messages that a client has yet to get.
    fn owed(&self, name: &str) -> impl Iterator<Item = usize> {
        self.acknowledged.iter().copied().filter(move |&at| {
            let since = self.since.get(&(name.to_owned(), self.sent[at].1)).copied().flatten();
            since.is_some_and(|first| first <= at) && !self.received.contains(&(name.to_owned(), at))
        })
    }
}

fn history<R: Default>(act: impl FnOnce(&mut History) -> R) -> R {
    per_execution(act).unwrap_or_default()
}

/// The log is long enough to drop no message. Sessions are only in memory, so a start ends all subscriptions.
async fn serve(node: Node) -> Result<()> {
    if node.number() > 0 {
        return std::future::pending().await;
    }
    history(|it| it.since.clear());
    let connections = ConnectionSettings {
        connection_timeout_ms: 5_000,
        max_payload_size: 1_024,
        max_inflight_count: 100,
        auth: None,
        external_auth: None,
        dynamic_filters: false,
    };
    let listen = ([0; 4], 1883).into();
    let server =
        ServerSettings { name: "v4".into(), listen, tls: None, next_connection_delay_ms: 0, connections };
    let router = RouterConfig {
        max_connections: 10,
        max_segment_size: 1_024,
        max_segment_count: 1_000,
        ..Default::default()
    };
    let config = Config { router, v4: Some([("v4".into(), server)].into()), ..Default::default() };
    tokio::task::spawn_blocking(|| Ok(Broker::new(config).start()?)).await?
}

/// Acknowledges a message only after recording it, so that a crash of the client loses none.
async fn next(name: &str, (client, events): &mut (AsyncClient, EventLoop)) -> Result<Event> {
    let event = events.poll().await?;
    if let Event::Incoming(Packet::Publish(message)) = &event {
        let number: usize = str::from_utf8(&message.payload)?.trim().parse()?;
        let skipped = history(|it| it.owed(name).find(|&at| at < number && it.sent[at] == it.sent[number]));
        assert_eq!(skipped, None, "{name} got message {number} before an earlier one");
        history(|it| it.received.insert((name.to_owned(), number)));
        client.try_ack(message)?;
    }
    Ok(event)
}

/// A node has one request under way, so any acknowledgement belongs to it. An error drops the connection.
async fn ask(node: Node, request: Request) -> Result<Answer> {
    let name = node.name();
    let mut slot = per_node(Shared::default).lock_owned().await;
    let mut options = MqttOptions::new(&name, "10.0.0.1", 1883);
    options.set_clean_session(false).set_manual_acks(true).set_keep_alive(std::time::Duration::from_secs(5));
    let open = slot.take().filter(|_| !matches!(request, Request::Reconnect));
    let mut link = open.unwrap_or_else(|| AsyncClient::new(options, 1_000));
    while link.1.network.is_none() {
        next(&name, &mut link).await?;
    }
    match request {
        Request::Publish(Below(topic)) => {
            let number = history(|it| it.sent.len());
            history(|it| it.sent.push((name.clone(), topic)));
            link.0.try_publish(topic.to_string(), AtLeastOnce, false, format!("{number:300}"))?;
            while !matches!(next(&name, &mut link).await?, Event::Incoming(Packet::PubAck(_))) {}
            history(|it| it.acknowledged.insert(number));
        }
        Request::Subscribe(Below(topic)) => {
            let key = (name.clone(), topic);
            history(|it| *it.since.entry(key.clone()).or_default());
            link.0.try_subscribe(topic.to_string(), AtLeastOnce)?;
            while !matches!(next(&name, &mut link).await?, Event::Incoming(Packet::SubAck(_))) {}
            history(|it| it.since.get_mut(&key).map(|since| *since.get_or_insert(it.sent.len())));
        }
        Request::Unsubscribe(Below(topic)) => {
            history(|it| it.since.remove(&(name.clone(), topic)));
            // Avoids a bug: rumqttd sends no UNSUBACK unless this very connection has subscribed.
            link.0.try_subscribe(topic.to_string(), AtLeastOnce)?;
            link.0.try_unsubscribe(topic.to_string())?;
            while !matches!(next(&name, &mut link).await?, Event::Incoming(Packet::UnsubAck(_))) {}
        }
        Request::Reconnect => {}
    }
    // A message that is lost without a successor keeps the request from finishing.
    while history(|it| it.owed(&name).next().is_some()) {
        next(&name, &mut link).await?;
    }
    *slot = Some(link);
    Ok(Answer::Nothing)
}

/// Whether the node's client is connected (`None` during a request), its subscriptions, and what it is owed.
async fn view() -> (Option<bool>, usize, usize) {
    let name = Node::current().map(|node| node.name()).unwrap_or_default();
    let connected = per_node(Shared::default).try_lock().ok().map(|slot| slot.is_some());
    history(|it| (connected, it.since.keys().filter(|key| key.0 == name).count(), it.owed(&name).count()))
}

fn main() -> std::process::ExitCode {
    let target = Service::new("rumqttd", 3, serve)
        .on_request(3, |node, request| async move { ask(node, request).await.map_err(std::io::Error::other) })
        .view(view)
        .cover_pairs("pairs", |a, b| [a, b].map(|it| (it.0, it.1, it.2.min(2))))
        .cover("backlog", |node| (node.0, node.2.min(8)))
        .cover_cluster("links", |nodes| nodes.iter().map(|it| (it.0, it.1 > 0)).collect::<Vec<_>>());
    misrule::main(vec![target.target().steps_max(300)])
}
