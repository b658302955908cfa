using WeightSwarm.IntegrationTests.Torrent;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Web;

/// <summary>Runs the real nginx.</summary>
internal static class Nginx
{
    private const string Program = "/usr/sbin/nginx";

    /// <summary>Starts nginx in a folder with the given server blocks, and returns when it listens.</summary>
    public static async Task<ExternalProgram> StartAsync(string folder, string servers, params string[] wrapper)
    {
        Prerequisites.RequireTool(Program);
        Directory.CreateDirectory(folder);
        await File.WriteAllTextAsync(Path.Combine(folder, "nginx.conf"), $$"""
            daemon off; master_process off; pid nginx.pid;
            events {}
            http {
                access_log off; include /etc/nginx/mime.types; proxy_max_temp_file_size 0;
                client_body_temp_path t; proxy_temp_path t; fastcgi_temp_path t; uwsgi_temp_path t; scgi_temp_path t;
                {{servers}}
            }
            """);
        string[] command = [.. wrapper, Program, "-e", "stderr", "-p", folder, "-c", "nginx.conf"];
        var nginx = ExternalProgram.Start(command[0], command[1..]);
        // The file is written once the ports are open.
        await Eventually.True(
            () => File.Exists(Path.Combine(folder, "nginx.pid")), TimeSpan.FromSeconds(60), () => nginx.Output);
        return nginx;
    }
}
