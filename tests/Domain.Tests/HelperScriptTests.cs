using NannyOrleans.Domain.Forges;
using NannyOrleans.Domain.Guests;

namespace NannyOrleans.Domain.Tests;

/// <summary>What the text of a helper script says of its application. The scripts are our own, in the shapes of real ones.</summary>
public sealed class HelperScriptTests
{
    private const string Upgrade = "$STD apt update\n$STD apt -y upgrade\n";
    private const string FromPackages = "$STD apt install -y shop\n";
    private const string FetchShop = """fetch_and_deploy_gh_release "Shop" "acme/shop" "prebuild" "latest" "/opt/shop" "*.tgz" """;
    private const string CheckShop = "if check_for_gh_release shop acme/shop; then\ncurl -O https://a.example/shop.tgz\nfi\n";
    private const string CheckTool = "if check_for_gh_release shop-ui acme/shop-ui; then\nnpm install vite\nfi\n";
    private const string IfWanted = "read -r -p 'More? ' wish\nif [[ ${wish,,} =~ ^(y|yes)$ ]]; then\n";

    [Theory]
    [InlineData(Upgrade, FromPackages, "packages")]
    [InlineData("apk -U upgrade && rc-service shop restart", "apk add shop", "packages")]
    [InlineData("setup_deb822_repo \\\n shop https://a.example/key\n" + Upgrade, "setup_mariadb", "packages")]
    [InlineData(Upgrade, "curl https://a.example/shop.asc | gpg --dearmor >/etc/shop.gpg\n" + FromPackages, "packages")]
    [InlineData(Upgrade + "cat <<'END' >/etc/x\ncurl https://a.example | bash\nEND\n# git pull", FromPackages, "packages")]
    [InlineData(Upgrade + "echo \"run: bash -c \\\"\\$(curl https://a.example)\\\"\"", FromPackages, "packages")]
    [InlineData(Upgrade + CheckTool, FromPackages, "packages /root/.shop-ui")]
    [InlineData(Upgrade + "if [[ -d /opt/board ]]; then\n./board.sh update\nfi", FromPackages, "packages +/opt/board")]
    [InlineData(Upgrade, IfWanted + "git clone https://a.example/board.git /opt/board\nfi", "packages -/opt/board")]
    [InlineData(Upgrade, IfWanted + "curl -o b.tgz https://a.example\ntar xf b.tgz -C /var/www/b\nfi", "packages -/var/www/b")]
    [InlineData(Upgrade, IfWanted + "bash -c \"$(curl https://a.example/tools/addon/b.sh)\"\nfi", "packages -/usr/local/bin/update_b")]
    public void The_packages_decide_where_nothing_else_was_installed(string update, string installation, string expected) =>
        Assert.Equal(expected, Read(update, installation));

    [Theory]
    [InlineData(Upgrade, null, "perhaps-packages")]
    [InlineData(Upgrade, "bash <(curl https://a.example)", "perhaps-packages")]
    [InlineData(Upgrade, "curl -o shop.tgz https://a.example/shop\n" + FromPackages, "perhaps-packages")]
    [InlineData(Upgrade, IfWanted + "curl https://a.example | sh\nfi", "perhaps-packages")] // nothing shows which guests have it
    [InlineData(Upgrade, FromPackages + "echo 'no end", "perhaps-packages")]
    [InlineData("read -r -p 'Which? ' line\ncurl -O https://a.example/x.deb\n" + Upgrade, FromPackages, "perhaps-packages")]
    [InlineData(Upgrade, FetchShop, "no-update /root/.shop")]
    [InlineData(Upgrade, "npm install shop", "no-update npm:shop")]
    [InlineData(Upgrade + "shopctl self-update", FromPackages, "not-followed")]
    [InlineData("apk add shop --repository=https://a.example/edge", "apk add shop", "not-followed")]
    [InlineData(Upgrade + "out=$(git pull)", FromPackages, "not-followed")]
    [InlineData(Upgrade + "su shop -c 'cd /opt/shop && git pull'", FromPackages, "not-followed")]
    [InlineData(Upgrade + "setup_something_new", FromPackages, "not-followed")]
    [InlineData(Upgrade + "more\n}\nmore() {\nwget https://a.example/x", FromPackages, "not-followed")]
    [InlineData(Upgrade + "if [[ ! -d /opt/b ]]; then\nwget https://a.example/x\nfi", FromPackages, "not-followed")]
    [InlineData(Upgrade + "cat <<END", FromPackages, "not-followed")]
    public void The_packages_do_not_decide_where_anything_else_may_be(string update, string? installation, string expected) =>
        Assert.Equal(expected, Read(update, installation));

    [Theory]
    [InlineData(CheckTool + CheckShop, "releases /root/.shop /root/.shop-ui")]
    [InlineData(CheckTool, "not-followed")]
    [InlineData(CheckTool + "uv tool install --python 3.12 shop[all]", "releases python:shop /root/.shop-ui")]
    [InlineData(CheckShop + "bash <(curl https://a.example)", "releases /root/.shop +/")]
    [InlineData(CheckShop + "fetch_and_deploy_gh_release pdf acme/pdf binary", "releases /root/.shop /root/.pdf")]
    [InlineData("if check_for_gh_release till acme/shop; then\n:\nfi", "releases /root/.till")]
    [InlineData("$STD npm install -g --unsafe-perm shop@latest", "releases npm:shop")]
    [InlineData("\"$V/bin/python\" -m pip install -U pip shop lib 'old<2'", "releases python:shop python:lib")]
    [InlineData("pip install -U shop\ngit -C /opt/more pull", "releases python:shop +/")]
    [InlineData("pip install shop==1.0", "not-followed")]
    [InlineData("pip install -r /opt/shop/needs.txt", "not-followed")]
    [InlineData("""
        NEW=$(curl -s https://api.github.com/repos/acme/shop/releases/latest | jq -r .tag_name)
        if [[ "${NEW}" != "$(cat /opt/${APP}_version.txt)" ]]; then
          curl -O https://a.example/shop.tgz
        fi
        """, "releases /opt/Shop_version.txt")]
    public void Only_the_applications_own_part_gives_its_version(string update, string expected) =>
        Assert.Equal(expected, Read(update, FromPackages));

    [Theory]
    [InlineData("if [ \"$PICK\" == \"1\" ]; then\napk upgrade\nfi\nif [ \"$PICK\" == \"2\" ]; then\nsh x\nfi", "packages")]
    [InlineData("case $PICK in\n1)\napk upgrade\n;;\n2) read -r key; sh x ;;\nesac", "packages")]
    [InlineData("case $PICK in\n1) sh x ;;\n2) apk upgrade ;;\nesac", "not-followed")]
    [InlineData("if [ \"$PICK\" == \"1\" ]; then\nfor c in $(docker ps -q); do docker pull \"$c\"; done\nfi", "containers")]
    public void A_menu_takes_its_first_entry(string choices, string expected) =>
        Assert.Equal(expected, Read($"PICK=$(msg_menu \"Options\" \\\n  \"1\" \"Update\" \\\n  \"2\" \"More\")\n{choices}", FromPackages));

    [Theory]
    [InlineData("git clone --depth 1 https://a.example/acme/shop.git /srv/shop", "releases git:/srv/shop")]
    [InlineData("cd /opt\n$STD git clone https://a.example/acme/Shop.git -b main Till", "releases git:/opt/Till")]
    [InlineData("cd /opt\ngit clone https://a.example/acme/Shop", "releases git:/opt/Shop")]
    [InlineData("git clone https://a.example/acme/shop-ui /opt/shop", "not-followed")]
    [InlineData("cd \"$PLACE\"\ngit clone https://a.example/acme/shop", "not-followed")]
    public void A_clone_of_the_application_has_its_commit_as_version(string installation, string expected) =>
        Assert.Equal(expected, Read("git pull", installation));

    [Theory]
    [InlineData("refresh_application", FetchShop, "not-followed")]
    [InlineData("refresh", FetchShop, "not-followed")]
    [InlineData("systemd-run --wait apt-get install shop", FromPackages, "not-followed")]
    [InlineData("run_os_update", FetchShop, "not-followed")]
    [InlineData(Upgrade + "refresh_application", FromPackages, "not-followed")]
    [InlineData(Upgrade + "shopctl sync", FetchShop, "not-followed")]
    [InlineData(Upgrade + "/opt/shop/shop-update", FromPackages, "not-followed")]
    [InlineData(Upgrade, FromPackages + "deploy_application", "perhaps-packages")]
    [InlineData(CheckShop + "refresh_plugins", FromPackages, "releases /root/.shop +/")]
    [InlineData(Upgrade + "local old_version\nshopctl reload", FromPackages, "packages")]
    [InlineData("apt_update_safe\nupgrade_packages_with_retry shop", FromPackages, "packages")]
    public void An_unfamiliar_function_may_update_anything(string update, string installation, string expected) =>
        Assert.Equal(expected, Read(update, installation));

    [Fact]
    public void A_script_with_a_function_for_each_system_is_read_for_each()
    {
        var script = new HelperScript(
            $"update_deb_based() {{\n{CheckShop}}}\nupdate_alpine() {{\napk -U upgrade\n}}\nupdate_script() {{\nrun_os_update\n}}", "shop");

        var reading = script.Read($"setup_deb_based() {{\n{FetchShop}\n}}\nsetup_alpine() {{\napk add shop\n}}\nrun_os_setup");

        Assert.True(script.NeedsInstallation);
        Assert.Equal("not-followed", reading.Way);
        Assert.Equal(
            [(PlatformFamily.Debian, "releases"), (PlatformFamily.Alpine, "packages")],
            reading.BySystem!.Select(system => (system.Key, system.Value.Way)));
    }

    [Theory]
    [InlineData("$STD su - shop -s /bin/bash -c \"pip install -r needs.txt\"", "su")]
    [InlineData("if su -c 'git pull' shop | grep -q Already; then\nexit\nfi", "su")]
    [InlineData("$STD runuser -u shop -- make", null)]
    [InlineData("msg_warn 'Retry with su shop'", null)]
    public void A_login_session_is_noted_for_the_isolation(string command, string? expected) =>
        Assert.Equal(expected, Script(CheckShop + command).Read(installation: null).SessionCommand);

    [Theory]
    [InlineData("alpine-shop", "shop")]
    [InlineData("shop-v5", "shop")]
    [InlineData("alpine", null)]
    [InlineData("shop", null)]
    public void A_removed_script_may_have_a_successor(string name, string? successor) => Assert.Equal(
        successor is null ? null : $"https://a.example/ct/{successor}.sh", HelperScript.FindSuccessor($"https://a.example/ct/{name}.sh"));

    [Fact]
    public void A_package_that_is_named_as_the_directory_of_the_installation_is_the_application()
    {
        var script = new HelperScript("update_script() {\n[[ ! -d /opt/till ]] && exit\nnpm install till@latest\n}", "shop");

        Assert.Equal("npm:till", Assert.Single(script.Read(installation: null).Parts).Place);
    }

    [Fact]
    public void A_script_without_an_update_gives_its_hint_and_the_release_of_its_installation()
    {
        var script = Script("""msg_error "Update ${APP} on its own page." """);

        var reading = script.Read(FetchShop);

        Assert.True(script.NeedsInstallation);
        Assert.Equal(("no-update", "It says: \"Update Shop on its own page.\""), (reading.Way, reading.Note));
        Assert.Equal([new ScriptPart("shop", new("https://github.com/acme/shop"), null) { Directory = "/opt/shop" }], reading.Parts);
    }

    [Fact]
    public void A_script_that_was_withdrawn_or_always_asks_is_known_as_that()
    {
        var withdrawn = new HelperScript("source \"$library\"\nmsg_error 'It is gone.'\nexit 1\n", "shop").Read(installation: null);

        Assert.Equal(("no-update", "It says: \"It is gone.\""), (withdrawn.Way, withdrawn.Note));
        Assert.Equal("asks-question", Read("read -r -p 'Sure? ' answer\nsh x", FromPackages));
        Assert.Equal("containers", Read("read -r -p 'Sure? ' answer\ndocker compose pull", FromPackages));
        Assert.Equal("releases /root/.shop", Read("read -r a b <<<\"1 2\"\n" + CheckShop, FromPackages));
    }

    [Fact]
    public void Pi_holes_updater_has_three_parts()
    {
        var reading = new HelperScript("update_script() {\n/usr/local/bin/pihole -up\n}", "pihole").Read(installation: null);

        Assert.Equal(["CORE_VERSION", "WEB_VERSION", "FTL_VERSION"], reading.Parts.Select(part => part.Place!.Split(':')[1]));
    }

    [Theory]
    [InlineData("$(")]
    [InlineData("if x; then ")]
    [InlineData("\"$(`")]
    [InlineData("{ ;; fi; ")]
    [InlineData("case a in ")]
    public void A_text_that_no_shell_takes_is_not_followed(string piece) =>
        Assert.Equal("not-followed", Read(Upgrade + string.Concat(Enumerable.Repeat(piece, 20_001)), FromPackages));

    [Theory]
    [InlineData("https://github.com/acme/scripts/raw/main/ct/shop.sh", "https://raw.githubusercontent.com/acme/scripts/main/ct/shop.sh")]
    [InlineData("https://git.example/acme/scripts/raw/main/ct/shop.sh", "https://git.example/acme/scripts/raw/main/ct/shop.sh")]
    public void A_file_of_GitHub_is_read_from_its_server_for_raw_files(string address, string expected) =>
        Assert.Equal(expected, HelperScript.RawAddress(address));

    private static HelperScript Script(string update) => new($$"""
        #!/usr/bin/env bash
        source <(curl -fsSL https://scripts.example/misc/build.func)
        APP="Shop"
        function update_script() {
          if [[ ! -d /opt/shop ]]; then
            msg_error "${APP} is not here."
            exit
          fi
        {{update}}
          exit
        }
        start
        """, "shop");

    // An extra has + when the script updates it, and - when only its installation has brought it.
    private static string Read(string update, string? installation)
    {
        var reading = Script(update).Read(installation);
        var extras = reading.Extras.Select(extra => (extra.IsUpdated ? "+" : "-") + extra.Path);
        return string.Join(' ', [reading.Way, .. reading.Parts.Select(part => part.PlaceOfVersion()), .. extras]);
    }
}
