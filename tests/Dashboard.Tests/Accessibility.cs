using System.Text.Json;
using Deque.AxeCore.Commons;
using Microsoft.Playwright;

namespace NannyOrleans.Dashboard.Tests;

/// <summary>Whether somebody who does not see the page, or has no mouse, can use it: what axe-core finds of WCAG 2.2, levels A and AA.</summary>
internal static class Accessibility
{
    // Not the library's RunAxe: for each check it opens another browser context, loads axe there too, and copies every element
    // that passed to it and back. That serves pages with frames, which the dashboard does not have.
    private const string Check = """
        async () => {
            const found = await window.axe.run(document, {
                runOnly: { type: "tag", values: ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa"] },
                resultTypes: ["violations"],
            });
            const describe = (rule, node) => [
                `${rule.impact} ${rule.id}: ${rule.help} (${rule.helpUrl})`,
                node.target.join(" "),
                node.html,
                ...[...node.any, ...node.all, ...node.none].map(check => check.message),
            ].join("\n  ");
            return JSON.stringify({
                passes: found.passes.map(rule => rule.id),
                violations: found.violations.flatMap(rule => rule.nodes.map(node => describe(rule, node))),
            });
        }
        """;

    private static readonly string LoadAxe = "() => {\n" + new BundledAxeScriptProvider().GetScript() + "\n}";

    /// <summary>Fails with each violation: the rule, where, and what to do.</summary>
    public static async Task HasNoViolation(this IPage page)
    {
        await page.EvaluateAsync(LoadAxe);
        var found = JsonSerializer.Deserialize<Dictionary<string, string[]>>(await page.EvaluateAsync<string>(Check))!;
        Assert.NotEmpty(found["passes"]); // or it has looked at nothing
        var violations = found["violations"];
        Assert.True(violations.Length is 0, $"{page.Url} has {violations.Length}:\n{string.Join('\n', violations)}");
    }
}
