using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;
using WeightSwarm.Control;
using WeightSwarm.Export;
using WeightSwarm.Import;
using WeightSwarm.Node;
using WeightSwarm.Node.Hosting;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Torrent;
using WeightSwarm.Torrent.Interop;
using WeightSwarm.Web;

namespace WeightSwarm.Cli.Daemon;

/// <summary>The composition root: builds and runs the daemon.</summary>
public static partial class DaemonHost
{
    private static readonly TimeSpan _shutdownTimeout = TimeSpan.FromSeconds(4);

    /// <summary>
    /// Runs the daemon until SIGTERM, SIGINT or cancellation stops it cleanly, and returns the process exit code. The
    /// options must be derived from the settings.
    /// </summary>
    /// <exception cref="DaemonSetupException">The configuration prevents the daemon from starting.</exception>
    /// <exception cref="DllNotFoundException">A native library cannot be loaded.</exception>
    /// <exception cref="NodeStoreException">The database is unusable.</exception>
    public static Task<int> RunAsync(
        DaemonOptions options, NodeSettings settings, CancellationToken cancellation) =>
        RunAsync(options, settings, _ => { }, cancellation);

    /// <summary>Runs the daemon with some services replaced. The last registration of a service wins.</summary>
    internal static async Task<int> RunAsync(
        DaemonOptions options, NodeSettings settings, Action<IServiceCollection> replace,
        CancellationToken cancellation)
    {
        try
        {
            NativeLibraryCheck.Run();
            NativeLibraryCheck.Load(NativeLibraryCheck.SqliteLibrary);
            // Raises the limit before any service opens a file.
            var descriptors = FileDescriptorBudget.Current;
            using var host = Build(options, settings, replace);
            var log = host.Services.GetRequiredService<ILogger<FileDescriptorBudget>>();
            if (descriptors.Limit < descriptors.MinLimit) LogLimitTooLow(log, descriptors.Limit, descriptors.MinLimit);
            // The host disposes its services when it stops, so resolve those that are needed afterwards now.
            var failure = host.Services.GetRequiredService<BackgroundFailureHandler>();
            var systemd = host.Services.GetRequiredService<SystemdNotifier>();
            var lifetime = host.Services.GetRequiredService<IHostApplicationLifetime>();
            using var stopping = lifetime.ApplicationStopping.Register(() => systemd.NotifyStopping());
            try
            {
                await host.RunAsync(cancellation);
            }
            catch (OperationCanceledException) when (failure.Reason is not null)
            {
                // A loop failed during the start, and has logged why.
            }
            if (failure.Reason is { } reason) new DaemonFailureRecord(reason).Save(options.StateFolder);
            return failure.ExitCode;
        }
        catch (TorrentEngineException e)
        {
            throw new DaemonSetupException(e.Message, e);
        }
    }

    private static IHost Build(DaemonOptions options, NodeSettings settings, Action<IServiceCollection> replace)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        AddLogging(builder.Logging, settings.Get<LogLevel>(SettingTable.LogLevel));
        builder.Services.Configure<HostOptions>(o => o.ShutdownTimeout = _shutdownTimeout);
        builder.Services
            .AddPlatform(options)
            .AddNode(options, settings)
            .AddImport(options)
            .AddExport()
            .AddControl()
            .AddWeb();
        replace(builder.Services);
        return builder.Build();
    }

    /// <summary>Logs everything to stderr, with the journal's level prefixes when running under systemd.</summary>
    private static void AddLogging(ILoggingBuilder logging, LogLevel level)
    {
        logging.SetMinimumLevel(level);
        logging.Services.AddSingleton(typeof(ILogger<>), typeof(PlainTextLogger<>));
        logging.AddFilter("Microsoft", LogLevel.Warning);
        // The caller reports startup failures, so suppress the host's duplicate message.
        logging.AddFilter("Microsoft.Extensions.Hosting.Internal.Host", LogLevel.None);
        if (Environment.GetEnvironmentVariable("JOURNAL_STREAM") is { Length: > 0 }) logging.AddSystemdConsole();
        else logging.AddSimpleConsole(o => (o.SingleLine, o.TimestampFormat) = (true, "yyyy-MM-ddTHH:mm:ss.fffZ "));
        logging.Services.Configure<ConsoleLoggerOptions>(o => o.LogToStandardErrorThreshold = LogLevel.Trace);
        logging.Services.Configure<SimpleConsoleFormatterOptions>(o => o.UseUtcTimestamp = true);
    }

    [LoggerMessage(3095, LogLevel.Warning,
        "The daemon may open only {Limit} files and needs {Needed}, so transfers may fail; raise the limit with " +
        "`ulimit -n` or with LimitNOFILE= in its systemd unit")]
    private static partial void LogLimitTooLow(ILogger log, int limit, int needed);
}
