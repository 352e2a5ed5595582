namespace NannyOrleans.Domain.Forges;

/// <summary>
/// Lists the commands of helper scripts that are known to install no program. A script only counts as having no update if it runs nothing
/// else, so a name that is missing here can't keep an update from running.
/// </summary>
internal static class HarmlessCommands
{
    private const string Programs = """
        : [ [[ a2enmod apt-cache apt-mark awk cat cd chmod chown command cut dpkg-query echo exit for grep head ip mkdir mysql_install_db
        pg_dump pg_isready printf rc-service rc-update register_new_matrix_user return sed service setcap sleep systemctl tail test tr true
        type update-ca-certificates which
        """;

    private const string LibraryFunctions = """
        _resolve_igc_tag apt_update_safe arch_resolve catch_errors check_container_resources check_container_storage cleanup_lxc
        cleanup_old_repo_files color create_backup create_self_signed_cert download_gpg_key edit_yaml_config ensure_dependencies
        get_fallback_suite get_latest_codeberg_release get_latest_gh_tag get_latest_github_release get_latest_gl_tag get_os_info
        get_os_version_major get_parallel_jobs get_php_fpm_socket header_info is_debian is_package_installed is_service_enabled
        is_unattended motd_ssh msg_custom msg_error msg_info msg_menu msg_ok msg_warn network_check nginx_enable_site prompt_confirm
        prompt_input prompt_password random_password restore_backup safe_service_restart setting_up_container update_os variables verb_ip6
        """;

    private static readonly HashSet<string> Names = [.. $"{Programs} {LibraryFunctions}".Split([' ', '\n'])];

    public static bool Contains(string program) => Names.Contains(program);
}
