using System.Globalization;
using System.Net;
using System.Net.Sockets;
using WeightSwarm.Benchmarks.Models;
using WeightSwarm.Benchmarks.Speed;
using WeightSwarm.V1;

namespace WeightSwarm.Benchmarks.Loading;

/// <summary>
/// A file of a model through the daemon's endpoint for tools, beside nginx with the same file, and curl as the reader
/// of both. Goals: 0.8 of nginx, and the first byte within 50 ms.
/// </summary>
internal static class LoadingBench
{
    private const string Model = "bench/model";

    /// <summary>One read of the whole file.</summary>
    private sealed record Reading(string Server, int Round, double Seconds, double FirstByteMs);

    public static int Run(string[] arguments)
    {
        var options = new BenchOptions(arguments, "bytes", "rounds", "nginx", "folder", "json");
        var nginx = options.Text("nginx", "/usr/sbin/nginx");
        if (!File.Exists(nginx))
            throw new BenchUsageException($"{nginx} is not there: install nginx, or say with --nginx where it is");
        using var scratch = new Scratch(options.Text("folder", Path.GetTempPath()));
        using var files = new BenchFiles(
            options.Text("folder", Path.GetTempPath()), "model", 1, options.Bytes("bytes", 1L << 30));
        var readings = RunAsync(files, scratch.Work, nginx, options.Number("rounds", 5)).GetAwaiter().GetResult();
        Print(readings, files.Bytes);
        if (options.Text("json", "") is { Length: > 0 } path)
            Report.Save(path, "loading", new { files.Bytes, Readings = readings });
        return 0;
    }

    private static async Task<List<Reading>> RunAsync(BenchFiles files, string work, string nginx, int rounds)
    {
        // Short, for the control socket's path.
        var state = Directory.CreateTempSubdirectory("wsb-").FullName;
        var (daemon, _) = await DaemonProcess.StartAsync(state);
        try
        {
            var file = Path.GetFileName(files.Files.Single());
            var ours = await ServeAsync(daemon, files.Folder, file);
            var port = FreePort();
            await using var rival = new PeerProcess(nginx, "-p", work, "-c", Configure(work, files.Folder, port));
            var theirs = FormattableString.Invariant($"http://127.0.0.1:{port}/{file}");
            while (!Answers(port)) await Pause.BeforeLookingAgainAsync();
            var readings = new List<Reading>();
            files.Warm();
            for (var round = 1; round <= rounds; round++)
                foreach (var (server, url) in new[] { ("nginx", theirs), ("weightswarm", ours) })
                    readings.Add(Read(server, url, round));
            return readings;
        }
        finally
        {
            await daemon.DisposeAsync();
            Directory.Delete(state, recursive: true);
        }
    }

    private static async Task<string> ServeAsync(DaemonProcess daemon, string folder, string file)
    {
        await daemon.Control.CreateNetworkAsync(
            new CreateNetworkRequest { Name = "bench", Copies = 1, Domains = "node" });
        // Random bytes are no weights.
        using var call = daemon.Control.Add(
            new AddRequest { Path = folder, Name = Model, Licence = "MIT", Force = true });
        while (await call.ResponseStream.MoveNext(default))
        {
        }
        var status = await daemon.Control.StatusAsync(new StatusRequest());
        return FormattableString.Invariant($"http://127.0.0.1:{status.Ports.Http}/{Model}/resolve/main/{file}");
    }

    /// <summary>As Debian sets it up, but without a log, and in one process that ends with the benchmark.</summary>
    private static string Configure(string work, string folder, int port)
    {
        var path = Path.Combine(work, "nginx.conf");
        File.WriteAllText(path, string.Create(CultureInfo.InvariantCulture, $$"""
            daemon off;
            user root;
            master_process off;
            pid {{work}}/nginx.pid;
            error_log stderr;
            events { worker_connections 768; }
            http {
              sendfile on;
              tcp_nopush on;
              access_log off;
              client_body_temp_path {{work}}/body;
              proxy_temp_path {{work}}/proxy;
              fastcgi_temp_path {{work}}/fastcgi;
              uwsgi_temp_path {{work}}/uwsgi;
              scgi_temp_path {{work}}/scgi;
              server { listen 127.0.0.1:{{port}}; root {{folder}}; }
            }
            """));
        return path;
    }

    private static Reading Read(string server, string url, int round)
    {
        var said = Command.Output(
            "curl", "--silent", "--fail", "--output", "/dev/null", "--write-out", "%{time_total} %{time_starttransfer}",
            url).Split(' ').Select(number => double.Parse(number, CultureInfo.InvariantCulture)).ToArray();
        return new Reading(server, round, said[0], said[1] * 1000);
    }

    private static void Print(List<Reading> readings, long bytes)
    {
        Console.WriteLine("server          MB/s   first byte (ms)");
        foreach (var server in readings.GroupBy(reading => reading.Server))
            Console.WriteLine(
                $"{server.Key,-12}{bytes / 1e6 / Cost.Median(server.Select(r => r.Seconds)),8:0}"
                + $"{Cost.Median(server.Select(r => r.FirstByteMs)),10:0.0} (at most "
                + $"{server.Max(r => r.FirstByteMs):0.0})");
        var ratios = readings.GroupBy(reading => reading.Round)
            .Select(round => round.First(r => r.Server == "nginx").Seconds
                / round.First(r => r.Server == "weightswarm").Seconds).ToArray();
        Console.WriteLine(
            $"of nginx {Cost.Median(ratios):0.00} ({ratios.Min():0.00} to {ratios.Max():0.00}); goal 0.80");
    }

    private static int FreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }

    private static bool Answers(int port)
    {
        try
        {
            using var client = new TcpClient("127.0.0.1", port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
