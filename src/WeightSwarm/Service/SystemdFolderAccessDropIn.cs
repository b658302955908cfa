namespace WeightSwarm.Cli.Service;

/// <summary>
/// The systemd drop-in file that gives the service access to the user's folders. Upgrades only add lines to it, so
/// manual edits are kept.
/// </summary>
internal sealed class SystemdFolderAccessDropIn(List<string> lines)
{
    /// <summary>Path of the drop-in, regardless of how the unit was installed.</summary>
    public const string Path = "/etc/systemd/system/" + SystemdServiceUnit.Name + ".d/folders.conf";

    private const string Header = """
        # Folders that the WeightSwarm daemon may use besides its own, added by `weightswarm service install` with
        # --folder and --read. A folder that is missing when the service starts is skipped ('-'). To revoke access,
        # delete its line, and run: systemctl daemon-reload && systemctl restart weightswarm
        [Service]
        """;

    public bool IsEmpty => lines.Count == 0;

    /// <summary>Parses the systemd drop-in file's text; empty text grants access to no folders.</summary>
    public static SystemdFolderAccessDropIn Parse(string text) =>
        new([.. text.TrimEnd().Split('\n').Where(l => l.Length > 0)]);

    /// <summary>Returns the directive that lets the service write to a folder, subject to its permissions.</summary>
    public static string FormatWritable(string path) =>
        (ServicePathRules.IsHome(path) ? "BindPaths=" : "ReadWritePaths=") + SystemdPathQuoting.Quote("-" + path);

    /// <summary>Returns the directive that grants read access to a folder or file inside a home folder.</summary>
    public static string FormatReadable(string path) => "BindReadOnlyPaths=" + SystemdPathQuoting.Quote("-" + path);

    public void Add(string line)
    {
        if (IsEmpty) lines.AddRange(Header.Split('\n'));
        if (!lines.Contains(line)) lines.Add(line);
    }

    /// <summary>
    /// Migrates the writable folders listed in an older systemd unit, adding the '-' prefix without which a missing
    /// folder stops the service from starting.
    /// </summary>
    public void AddFromUnit(string unit)
    {
        const string key = "ReadWritePaths=";
        var shipped = SystemdServiceUnit.Render("").Split('\n');
        foreach (var line in unit.Split('\n').Except(shipped).Where(l => l.StartsWith(key, StringComparison.Ordinal)))
        {
            var path = SystemdPathQuoting.Unquote(line[key.Length..]);
            if (ServicePathRules.GetWriteRejection(path) is null) Add(FormatWritable(path));
        }
    }

    public override string ToString() => string.Concat(lines.Select(line => line + "\n"));
}
