using System.Text.Json;
using NannyOrleans.Api.Tests.Support;

namespace NannyOrleans.Api.Tests.Agents;

/// <summary>Paid support and containers made from images, through the API and <c>nannyctl</c>.</summary>
[NotQuick]
public sealed class SupportAndImageTests(SharedServer shared)
{
    private const string Paid = """{"paid_support_until":"2030-04-30"}""";

    [Fact]
    public async Task An_administrator_records_paid_support_and_takes_it_back()
    {
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        var container = Some.Container();
        await host.ConnectWith(shared.Server.Url, container);
        var id = Some.GuestId(host, container);
        var (worker, _) = await shared.SignInNamed(("operator", null));
        foreach (var path in (string[])[$"/api/agents/{id}", $"/api/agents/{host.Id}"])
        {
            (await worker.Patch(path, Paid)).IsProblem(403, "forbidden");
            Assert.Equal("2030-04-30", (await shared.Admin.Patch(path, Paid)).Is(200).Text("paid_support_until"));
            Assert.Equal("2030-04-30", (await worker.Patch(path, """{"notes":"n"}""")).Is(200).Text("paid_support_until"));
            var back = (await shared.Admin.Patch(path, """{"paid_support_until":null}""")).Is(200);
            Assert.Equal(JsonValueKind.Null, back.Json.GetProperty("paid_support_until").ValueKind);
        }

        var audit = (await shared.Admin.Get($"/api/audit?target={id}&action=annotate")).Is(200);
        Assert.Contains("2030-04-30", audit.Json.GetRawText(), StringComparison.Ordinal);
        foreach (var wrong in (string[])["\"2030-02-30\"", "\"30.04.2030\"", "\"9999-12-31\"", "\"\"", "2030", "true"])
        {
            (await shared.Admin.Patch($"/api/agents/{id}", $$"""{"paid_support_until":{{wrong}}}""")).NamesField("paid_support_until");
        }
    }

    [Fact]
    public async Task An_image_is_left_alone_until_a_person_wants_it_updated()
    {
        await using var host = await HostPeer.Register(shared.Admin, Some.Cluster());
        var (image, system) = (Some.Container() with { Entrypoint = "/app" }, Some.Container());
        await host.ConnectWith(shared.Server.Url, image, system);
        var id = Some.GuestId(host, image);
        (await shared.Admin.PostLikeCurl("/api/patches", Some.Order(id))).IsProblem(409, "image-based");
        (await shared.Admin.PostLikeCurl("/api/patches", $$"""{"filter":"id=='{{id}}'","mode":"dry-run"}""")).NamesField("filter");
        var both = $$"""{"filter":"proxmox_parent_host=='{{host.Id}}'","mode":"dry-run"}""";
        Assert.Equal(1, (await shared.Admin.PostLikeCurl("/api/patches", both)).Is(202).Json.GetProperty("targets").GetArrayLength());
        await host.Report(Some.Success(await host.TakePatch(system, "dry-run")));
        (await shared.Admin.Patch($"/api/agents/{id}", """{"update_image":"yes"}""")).NamesField("update_image");

        var (code, said) = await Ctl("edit", id, "--update-image", "--paid-support-until", "2030-04-30");
        Assert.True(code is 0, said);
        var row = await shared.Admin.Get($"/api/agents/{id}");
        Assert.Equal((true, "2030-04-30"), (row.Json.GetProperty("update_image").GetBoolean(), row.Text("paid_support_until")));
        (await shared.Admin.PostLikeCurl("/api/patches", Some.Order(id))).Is(202);
        await host.Report(Some.Success(await host.TakePatch(image, "dry-run")));

        (code, said) = await Ctl("edit", id, "--update-image", "false", "--paid-support-until", "none");
        Assert.Equal((0, $"{image.Name} has no paid support.\n{image.Name} is not updated."), (code, said));
        (await shared.Admin.PostLikeCurl("/api/patches", Some.Order(id))).IsProblem(409, "image-based");

        // Beside others it is named, and is no failure.
        var check = Ctl("check", id, Some.GuestId(host, system));
        await host.Report(Some.Success(await host.TakePatch(system, "dry-run")));
        (code, said) = await check;
        Assert.True(code is 0, said);
        Assert.Contains("was made from an image", said, StringComparison.Ordinal);
    }

    private async Task<(int Code, string Said)> Ctl(params string[] arguments)
    {
        await using var program = new RunningProgram(
            [BuiltProgram.Of("Ctl"), .. arguments],
            new Dictionary<string, string> { ["NANNY_URL"] = shared.Server.Url.ToString(), ["NANNY_TOKEN"] = shared.Admin.Token! });
        return (await program.Exit(), program.Log);
    }
}
