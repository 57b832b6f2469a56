//! Finds the places to mutate, and wraps each in a call of the runtime.
//!
//! Only values are wrapped and no branch is copied, so types and borrows stay as they were. Macros,
//! constants, patterns and tests are left alone.

use std::ops::Range;
use syn::spanned::Spanned;
use syn::visit::{self, Visit};
use syn::{Attribute, BinOp, Block, Expr, ExprBinary, Meta, Signature, Stmt};

/// One change.
pub struct Mutant {
    pub line: usize,
    pub function: String,
    pub change: &'static str,
    /// The original, on one line.
    pub code: String,
}

/// The source with all its mutants, which are numbered from `first`.
pub fn mutate(source: &str, first: usize) -> syn::Result<(String, Vec<Mutant>)> {
    let mut sites = Sites { source, first, function: None, mutants: Vec::new(), edits: Vec::new() };
    sites.visit_file(&syn::parse_file(source)?);
    // The sort is stable, so calls close in the order in which they nest.
    sites.edits.sort_by_key(|(range, _)| range.start);
    let mut text = String::new();
    let mut done = 0;
    for (range, new) in sites.edits {
        text.extend([&source[done..range.start], &new]);
        done = range.end;
    }
    Ok((text + &source[done..], sites.mutants))
}

struct Sites<'a> {
    source: &'a str,
    first: usize,
    function: Option<String>,
    mutants: Vec<Mutant>,
    edits: Vec<(Range<usize>, String)>,
}

fn is_test(attributes: &[Attribute]) -> bool {
    let names_test =
        |meta: &Meta| meta.require_list().is_ok_and(|list| list.tokens.to_string().contains("test"));
    attributes
        .iter()
        .any(|it| it.path().is_ident("test") || (it.path().is_ident("cfg") && names_test(&it.meta)))
}

/// Whether a condition binds names, and so cannot be an argument.
fn binds(expression: &Expr) -> bool {
    match expression {
        Expr::Let(_) => true,
        Expr::Binary(binary) => binds(&binary.left) || binds(&binary.right),
        _ => false,
    }
}

impl Sites<'_> {
    fn code(&self, node: &impl Spanned) -> String {
        self.source[node.span().byte_range()].split_whitespace().collect::<Vec<_>>().join(" ")
    }

    /// Notes a mutant, and returns its number.
    fn add(&mut self, node: &impl Spanned, change: &'static str) -> usize {
        let function = self.function.clone().unwrap_or_default();
        let code = self.code(node).chars().take(100).collect();
        self.mutants.push(Mutant { line: node.span().start().line, function, change, code });
        self.first + self.mutants.len() - 1
    }

    fn wrap(&mut self, node: &impl Spanned, open: String, close: &str, inside: impl FnOnce(&mut Self)) {
        let Range { start, end } = node.span().byte_range();
        self.edits.push((start..start, open));
        inside(self);
        self.edits.push((end..end, close.to_owned()));
    }

    fn function(&mut self, attributes: &[Attribute], signature: &Signature, body: &Block) {
        if signature.constness.is_none() && signature.ident != "fmt" && !is_test(attributes) {
            let outer = self.function.replace(signature.ident.to_string());
            self.visit_block(body);
            self.function = outer;
        }
    }

    /// Drops either operand of `&&` or `||`, by giving it the value that decides nothing.
    fn operands(&mut self, binary: &ExprBinary, neutral: bool) {
        let left = self.add(&binary.left, "drop");
        let right = self.add(&binary.right, "drop");
        self.wrap(binary, format!("crate::mutant::both({left}, {neutral}, "), ")", |sites| {
            let open = format!("crate::mutant::left({left}, {neutral}, ");
            sites.wrap(&binary.left, open, ")", |sites| sites.visit_expr(&binary.left));
            let open = format!("crate::mutant::force({right}, {neutral}, ");
            sites.wrap(&binary.right, open, ")", |sites| sites.visit_expr(&binary.right));
        });
    }

    /// Moves the boundary of a comparison: `<` and `<=` change places.
    fn boundary(&mut self, binary: &ExprBinary, method: &str) {
        let number = self.add(binary, "boundary");
        self.wrap(
            binary,
            format!("crate::mutant::compare({number}, PartialOrd::{method}, &("),
            "))",
            |sites| {
                sites.visit_expr(&binary.left);
                sites.edits.push((binary.op.span().byte_range(), "), &(".to_owned()));
                sites.visit_expr(&binary.right);
            },
        );
    }
}

impl Visit<'_> for Sites<'_> {
    fn visit_item(&mut self, item: &syn::Item) {
        match item {
            syn::Item::Fn(it) => self.function(&it.attrs, &it.sig, &it.block),
            syn::Item::Mod(syn::ItemMod { attrs, .. }) | syn::Item::Impl(syn::ItemImpl { attrs, .. })
                if !is_test(attrs) =>
            {
                visit::visit_item(self, item);
            }
            _ => {}
        }
    }

    fn visit_impl_item(&mut self, item: &syn::ImplItem) {
        if let syn::ImplItem::Fn(it) = item {
            self.function(&it.attrs, &it.sig, &it.block);
        }
    }

    fn visit_expr_if(&mut self, branch: &syn::ExprIf) {
        if binds(&branch.cond) {
            return visit::visit_expr_if(self, branch);
        }
        let always = self.add(&branch.cond, "true");
        self.add(&branch.cond, "false");
        let open = format!("crate::mutant::condition({always}, ");
        self.wrap(&branch.cond, open, ")", |sites| sites.visit_expr(&branch.cond));
        self.visit_block(&branch.then_branch);
        if let Some((_, other)) = &branch.else_branch {
            self.visit_expr(other);
        }
    }

    fn visit_expr_binary(&mut self, binary: &ExprBinary) {
        match binary.op {
            BinOp::And(_) if !binds(&binary.left) && !binds(&binary.right) => self.operands(binary, true),
            BinOp::Or(_) => self.operands(binary, false),
            BinOp::Lt(_) => self.boundary(binary, "lt"),
            BinOp::Le(_) => self.boundary(binary, "le"),
            BinOp::Gt(_) => self.boundary(binary, "gt"),
            BinOp::Ge(_) => self.boundary(binary, "ge"),
            _ => visit::visit_expr_binary(self, binary),
        }
    }

    fn visit_stmt(&mut self, statement: &Stmt) {
        let Stmt::Expr(expression, Some(_)) = statement else { return visit::visit_stmt(self, statement) };
        // An attribute may leave the statement out, and later code may need the borrow that `drop` ends.
        if ["#", "drop("].iter().any(|start| self.code(statement).starts_with(start)) {
            return;
        }
        match expression {
            // A plain name may not have a value yet.
            Expr::Assign(assign) if matches!(*assign.left, Expr::Field(_)) => {
                let number = self.add(statement, "delete");
                let open = format!("{{ use crate::mutant::Assign; crate::mutant::Place({number}, &mut ");
                let place = self.code(&assign.left);
                let Range { start, .. } = statement.span().byte_range();
                let lines = self.source[start..assign.eq_token.span.byte_range().end].matches('\n').count();
                let close = format!("; {open}{place}).assign(mutant_value) }} }}");
                let head = format!("{{ let mutant_value ={}", "\n".repeat(lines));
                self.edits.push((start..assign.eq_token.span.byte_range().end, head));
                self.wrap(&assign.right, String::new(), &close, |sites| sites.visit_expr(&assign.right));
            }
            Expr::Call(_) | Expr::MethodCall(_) | Expr::Try(_) | Expr::Binary(_) => {
                let open = format!("if !crate::mutant::visit({}, true) {{ ", self.add(statement, "delete"));
                self.wrap(statement, open, " };", |sites| sites.visit_expr(expression));
            }
            _ => self.visit_expr(expression),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::mutate;

    #[test]
    fn nested_sites_parse_and_keep_their_lines() {
        let source = "fn f() {\n if a < b && c {\n x\n.y = d || e;\n g(); }\n}\n#[test] fn t() { g(); }";
        let (text, mutants) = mutate(source, 0).unwrap();
        let found: Vec<String> = mutants.iter().map(|it| format!("{} {}", it.line, it.change)).collect();
        assert_eq!(
            found.join(", "),
            "2 true, 2 false, 2 drop, 2 drop, 2 boundary, 3 delete, 4 drop, 4 drop, 5 delete"
        );
        assert_eq!(text.lines().count(), source.lines().count());
        assert!(syn::parse_file(&text).is_ok(), "{text}");
    }
}
