using System.CommandLine;
using NannyOrleans.Contracts.Campaigns;
using NannyOrleans.Ctl.Completion;
using NannyOrleans.Domain.Agents;
using NannyOrleans.Domain.Campaigns;
using Spectre.Console;

namespace NannyOrleans.Ctl.Campaigns;

/// <summary><c>nannyctl revert-kernel</c>, which is a rolling update of one node with <c>remove_kernel</c>.</summary>
internal static class RevertKernelCommand
{
    public static Command Build()
    {
        const string Description = "Go back to a node's previous kernel, then remove and hold the bad one. It shows the plan and asks.";
        var node = new Argument<string>("NODE") { Description = "A Proxmox VE node." };
        node.CompletionSources.Add(ServerNames.Machines);
        var kernel = new Argument<string?>("KERNEL")
        {
            Description = "The bad kernel, such as 7.0.14-1-pve. Newer ones are removed too. Default: the newest.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var fields = new BodyOptions();
        fields.Text("--drain", "Running guests outside HA if the node reboots: migrate (default), shutdown, leave.",
            "HOW", nameof(CampaignRequest.Drain));
        fields.Text("--ha-pinned", "HA services that can't leave the node: refuse to reboot it (default), or stop them.",
            "WHAT", nameof(CampaignRequest.HaPinned));
        fields.List("--accept", "A warning that stops nothing, as for a rolling update; may be repeated.",
            "NAME", nameof(CampaignRequest.AcceptWarnings));
        var command = fields.AddTo(new("revert-kernel", Description) { node, kernel, Consent.Yes });
        command.SetAction((parsed, cancellation) => CommandLine.Run(parsed, async server =>
        {
            var name = parsed.GetRequiredValue(node);
            var host = await server.Get<HostRow>($"api/agents/{Uri.EscapeDataString(name)}", cancellation);
            if (host.Text(row => row.ProxmoxRole) is not "host" || host.Text(row => row.ProxmoxCluster) is not { } cluster)
            {
                throw CtlFailure.Usage($"{Safe.Line(name)} is not a Proxmox VE node.");
            }

            var path = $"api/clusters/{Uri.EscapeDataString(cluster)}/campaigns";
            var request = new CampaignRequest(Mode: "apply")
            {
                Nodes = [host.Text(row => row.ProxmoxNodeName)],
                RemoveKernel = parsed.GetValue(kernel) ?? KernelReverts.Newest,
            };
            var plan = await server.Post<CampaignPlan>($"{path}/plan", fields.Read(parsed, Body.Of(request)), cancellation);
            if (plan.Value.Refusal is { } refusal)
            {
                throw new CtlFailure(refusal.Message);
            }

            AnsiConsole.Console.Write(PlanView.Of(plan, AnsiConsole.Profile.Width));
            request = request with { RemoveKernel = plan.Value.Order.RemoveKernel };
            if (!Consent.IsGiven(parsed, $"Revert kernel {request.RemoveKernel} on {name}?"))
            {
                throw new CtlFailure($"Nothing was changed on {name}.");
            }

            var started = await server.Post<CampaignView>(path, fields.Read(parsed, Body.Of(request)), cancellation);
            return await new CampaignWatch(server, AnsiConsole.Console, cluster, started.Value.Id.Value).Run(cancellation);
        }));
        return command;
    }
}
