using System.Runtime.InteropServices;
using WeightSwarm.Cli;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Daemon;
using WeightSwarm.Cli.Service;

if (args is [SupplementaryGroupConnector.ChildArgument, var number]
    && int.TryParse(number, CultureInfo.InvariantCulture, out var descriptor))
    return SupplementaryGroupConnector.ConnectInherited(descriptor);

// The first signal requests cancellation; a second one ends the process immediately.
using var stop = new CancellationTokenSource();
using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);

// Use raw streams: Console's writers first load terminal capabilities, which takes longer than a command.
var utf8 = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false);
var terminal = new Terminal
{
    Out = CreateWriter(Console.OpenStandardOutput()),
    Error = CreateWriter(Console.OpenStandardError()),
    In = new StreamReader(Console.OpenStandardInput(), utf8),
    InIsTerminal = !Console.IsInputRedirected,
    OutIsTerminal = !Console.IsOutputRedirected,
    ErrorIsTerminal = !Console.IsErrorRedirected,
    Height = () => Console.WindowHeight,
    Width = () => Console.WindowWidth,
    Environment = Environment.GetEnvironmentVariable,
    Clock = TimeProvider.System,
    FindProgramPath = FindProgramPath,
};
return await new CommandLine(terminal, HostMachine.Current, DaemonHost.RunAsync).RunAsync(args, stop.Token);

TextWriter CreateWriter(Stream stream) =>
    TextWriter.Synchronized(new StreamWriter(stream, utf8, bufferSize: 16 << 10) { AutoFlush = true });

// An unpacked archive is run by its path. Under `dotnet`, the process is not the program.
static string? FindProgramPath() => Path.GetFileName(Environment.ProcessPath) == "weightswarm"
    && !(Environment.GetEnvironmentVariable("PATH") ?? "").Split(':')
        .Any(folder => File.Exists(Path.Combine(folder, "weightswarm"))) ? Environment.ProcessPath : null;

void Stop(PosixSignalContext signal)
{
    if (stop.IsCancellationRequested) return;
    signal.Cancel = true;
    stop.Cancel();
}
