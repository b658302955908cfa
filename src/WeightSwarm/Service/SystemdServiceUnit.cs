namespace WeightSwarm.Cli.Service;

/// <summary>The service's systemd unit file. It differs from the packaged one only in the program's path.</summary>
internal static class SystemdServiceUnit
{
    public const string Name = "weightswarm.service";

    /// <summary>Where <c>service install</c> writes the unit. It takes precedence over a packaged one.</summary>
    public const string Path = "/etc/systemd/system/" + Name;

    /// <summary>Where a package installs the unit.</summary>
    public const string PackagedPath = "/usr/lib/systemd/system/" + Name;

    /// <summary>
    /// The service's state folder. Commands run as root use it by default, so they reach the service.
    /// </summary>
    public const string StateFolder = Node.State.Store.StateFolder.SystemPath;

    private const string PackagedProgram = "/usr/bin/weightswarm";

    /// <summary>Returns the unit for a program at an absolute path.</summary>
    public static string Render(string program) => ReadTemplate().Replace(
        $"={PackagedProgram} ", $"={SystemdPathQuoting.Quote(program)} ", StringComparison.Ordinal);

    private static string ReadTemplate()
    {
        using var stream = typeof(SystemdServiceUnit).Assembly.GetManifestResourceStream(Name)!;
        using var reader = new StreamReader(stream, Encoding.UTF8);
        return reader.ReadToEnd();
    }
}
