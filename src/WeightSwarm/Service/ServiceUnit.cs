using System.Text;

namespace WeightSwarm.Cli.Service;

/// <summary>The systemd unit: the one that packages ship, with the place of the program put in.</summary>
internal static class ServiceUnit
{
    public const string Name = "weightswarm.service";

    /// <summary>Where `service install` writes it: the administrator's folder wins over that of packages.</summary>
    public const string Path = "/etc/systemd/system/" + Name;

    /// <summary>Where a package puts it.</summary>
    public const string PackagedPath = "/usr/lib/systemd/system/" + Name;

    /// <summary>Where the service keeps its state; also root's default, so that root's commands find it.</summary>
    public const string StateFolder = Node.State.Store.StateFolder.OfSystem;

    private const string PackagedProgram = "/usr/bin/weightswarm";

    /// <summary>The unit that starts the program at an absolute path.</summary>
    public static string Render(string program) => Template().Replace(
        $"={PackagedProgram} ", $"={UnitText.Quote(program)} ", StringComparison.Ordinal);

    private static string Template()
    {
        using var stream = typeof(ServiceUnit).Assembly.GetManifestResourceStream(Name)!;
        using var reader = new StreamReader(stream, Encoding.UTF8);
        return reader.ReadToEnd();
    }
}
