//! What reports, `show` and `list` say about a target of another shape than the toy.

use super::Sandbox;
use misrule_models::{NodeId, NodeSet, fields};
use misrule_world::{Actor, BootError, Context, Input, System, Target, Vocabulary, cluster, system};

/// Each node joins all others. The message kinds are open.
struct Swarm(Vocabulary);

#[derive(Clone, Default)]
struct Peer {
    plain: Vec<NodeId>,
    marked: Vec<NodeId>,
    set: NodeSet,
    long: [bool; 20],
}
fields!(Peer { long, plain, marked as nodes, set });

impl System for Swarm {
    type Node = Peer;
    type Message = ();
    type View = Peer;

    fn vocabulary(&self) -> &Vocabulary {
        &self.0
    }

    fn boot(&self, cx: &mut Context<()>) -> Result<Peer, BootError> {
        let me = cx.me();
        (0..3).filter(|to| *to != me).for_each(|to| cx.send(to, ()));
        Ok(Peer::default())
    }

    fn handle(&self, peer: &mut Peer, input: Input<()>, _: &mut Context<()>) {
        let Input::Message { from, .. } = input else { return };
        assert!(peer.set.is_empty(), "a second neighbor");
        peer.plain.push(from);
        peer.marked.push(from);
        peer.set.insert(from);
        peer.long[usize::from(from)] = true;
    }

    fn view(&self, peer: &Peer, out: &mut Peer) {
        out.clone_from(peer);
    }

    fn kind(&self, (): &()) -> u8 {
        self.0.kind("Join").unwrap()
    }
}

fn swarm() -> Target {
    system("swarm", |_| Swarm(Vocabulary { nodes: 3, open_kinds: true, ..Vocabulary::default() })).target()
}

fn on_joins(target: Target, command: &str) -> String {
    let sandbox = Sandbox::new();
    let schedule = "misrule schedule 2\ntarget swarm 0.0.0\ncontract reorder\nseed 0\n\n\
                    deliver 2->1 Join 1\ndeliver 3->1 Join 1\n";
    sandbox.write("x.schedule", schedule);
    let ran = sandbox.run_with(&[target], &format!("{command} x.schedule"));
    assert!(ran.out.contains("a second neighbor"), "{ran:?}");
    ran.out
}

#[test]
fn only_a_declaration_makes_nodes_processes() {
    // Among processes, no code of a node can panic in misrule's own process.
    let blames_misrule = |target| on_joins(target, "replay").contains("misrule itself panicked");
    assert!(!blames_misrule(swarm()));
    assert!(blames_misrule(swarm().wrapped(Ok).processes()));
    let ran = Sandbox::new().run_with(&[swarm()], "fuzz swarm --seed 1 --executions 50");
    assert!(ran.out.contains("2 shown; fails 3 of 3 times"), "{ran:?}");
}

#[test]
fn nodes_in_fields_have_names_or_a_note() {
    let shown = on_joins(swarm(), "show");
    assert!(shown.contains("marked [] -> [n2]") && shown.contains("set {} -> {n2}"), "{shown}");
    for text in [shown, on_joins(swarm(), "replay")] {
        assert!(text.contains("\nnote       `plain` may count nodes from 0"), "{text}");
    }
}

#[test]
fn a_change_at_the_start_of_a_long_value_shows() {
    for command in ["show", "replay"] {
        let text = on_joins(swarm(), command);
        assert!(text.contains("true,"), "{text}");
    }
}

#[test]
fn properties_are_listed_under_their_workloads() {
    let mut target = swarm().properties(&[("runs", ""), ("adds-up", ""), ("replies", "")]);
    target.workload_properties =
        vec![("sum", vec!["adds-up", "replies"]), ("kv", vec!["linearizable", "replies"])];
    let targets = [target];
    let text = Sandbox::new().run_with(&targets, "list swarm").out;
    assert!(text.contains("\n  runs, replies\n  misrule's own, where they apply: panic, "), "{text}");
    assert!(text.contains("\n  with workload=sum: adds-up\n  with workload=kv: linearizable\n"), "{text}");
    let json = Sandbox::new().run_with(&targets, "list swarm --json").json();
    assert_eq!(json["targets"][0]["properties"][1], "adds-up");
    assert_eq!(json["targets"][0]["workload_properties"]["sum"][0], "adds-up");
}

#[test]
fn messages_that_one_step_sends_to_one_node_are_numbered() {
    #[derive(Clone, Debug)]
    struct Burst;

    misrule_world::names! {
        enum Message { Push }
    }

    impl Actor for Burst {
        type Message = Message;
        type Timer = ();

        fn start(cx: &mut Context<Message>) -> Self {
            let other = 1 - cx.me();
            (0..3).for_each(|_| cx.send(other, Message::Push));
            Self
        }

        fn receive(&mut self, _: NodeId, _: Message, _: &mut Context<Message>) {}
    }

    let schedule = "misrule schedule 7\ntarget burst 0.0.0\ncontract reorder\nseed 0\n\n\
                    deliver 1->2 Push 3\ndeliver 2->1 Push 2\ndeliver 1->2 Push 1\n";
    let target = cluster::<Burst>("burst", 2).target();
    let ran = Sandbox::with("x.schedule", schedule).run_with(&[target], "show x.schedule");
    let names: Vec<_> = ran.out.split_whitespace().filter(|word| word.starts_with("Push@")).collect();
    assert_eq!(names, ["Push@0.3", "Push@0", "Push@0.1"], "{ran:?}");
}

#[test]
fn a_lens_of_the_user_gets_no_description_of_ours() {
    let target = swarm().lenses(&["lags@impl", "detailed@impl"]);
    let ran = Sandbox::new().run_with(&[target], "list swarm");
    for name in ["lags@impl", "detailed@impl"] {
        let line = ran.out.lines().find(|line| line.trim_start().starts_with(name)).unwrap();
        assert_eq!(line.replace("(default)", "").trim(), name);
    }
    assert!(ran.out.lines().any(|line| line.contains(" shape ") && line.contains("step")), "{ran:?}");
}
