using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace NannyOrleans.EndToEnd.Tests;

public sealed class ThroughProxmoxTests
{
    [Fact]
    [Long] // a lab and a server of its own; RefusedMessageTests mails through a played host
    public async Task A_new_guest_and_who_deleted_one_are_mailed_to_root_of_a_host()
    {
        Cluster.NeedContainers();
        using var directory = new DataDirectory();
        await using var lab = new LabCluster(directory.PathOf("lab"));
        await lab.Verb("up", "--hosts", "1", "--containers", "2");
        var (sendmail, box) = ($"{lab.RootOf("pve1")}/usr/sbin/sendmail", Directory.CreateDirectory(directory.PathOf("box")).FullName);
        await File.WriteAllTextAsync(sendmail, $"#!/bin/sh\n[ \"$*\" = '-i root' ] && cat >{box}/$$");
        File.SetUnixFileMode(sendmail, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        await using var server = await Server.Start(directory.PathOf("data"), ("NANNY_Silo__AlertSeconds", "1"));
        await lab.Connect(server, "pve1");
        await server.Until(() => server.Get("/api/compliance/trend"), days =>
            days.AsArray().Any(day => (int)day!["unchecked"]! >= 3), "a look");
        await server.Send(HttpMethod.Put, "/api/notifications/targets/pve", new JsonObject { ["kind"] = "proxmox" });
        await server.Send(
            HttpMethod.Put, "/api/notifications/rules/problems",
                JsonNode.Parse("""{"wait_seconds":0,"kinds":["guest-appeared","guest-deleted"]}"""));

        await lab.OnHost("pve1", "../bin/vzdump", "101");
        await lab.OnHost(
            "pve1", "pct", "restore", "150", (await lab.OnHost("pve1", "pvesm", "list", "local")).Split('\n')[1].Split(' ')[0]);
        await lab.Verb("destroy", "100");
        var mails = await server.Until(
            () => Task.WhenAll(Directory.GetFiles(box).Select(file => File.ReadAllTextAsync(file))), all =>
                all.Count(text => text is not "") >= 2, "mails");
        Assert.Equal(
            ["db-server-01 (150) appeared on pve1", "web-server-01 (100) was deleted on pve1, by root@pam"],
            mails.Select(mail => SubjectOf(mail).Split(": ")[^1]).Order());
    }

    private static string SubjectOf(string mail) => string.Concat(
        Regex.Matches(mail, @"=\?utf-8\?b\?(.*?)\?=")
            .Select(word => Encoding.UTF8.GetString(Convert.FromBase64String(word.Groups[1].Value))));
}
