using System.Net;

namespace WeightSwarm.IntegrationTests.Export.Endpoint;

/// <summary>
/// The exact requests of clients that cannot be run in the tests, and what each needs in the response.
/// </summary>
internal static class ClientRequests
{
    private const HttpStatusCode Ok = HttpStatusCode.OK, Partial = HttpStatusCode.PartialContent,
        NotFound = HttpStatusCode.NotFound;

    /// <summary>snapshot_download and from_pretrained, in current and earlier versions.</summary>
    private static readonly RequestStep[] _python =
    [
        new("GET /api/agent-harnesses", NotFound),
        new("GET /api/models/{id}/revision/main", Ok, "\"sha\":\"{commit}\"", "\"rfilename\":\"config.json\""),
        new("GET /api/models/{id}/tree/{commit}?recursive=true&expand=false", Ok,
            "\"oid\":\"{sha256}\"", "\"path\":\"notes/is empty.txt\"", "\"type\":\"directory\""),
        new("GET /api/models/{id}/tree/{commit}/additional_chat_templates?recursive=false&expand=false", NotFound,
            "X-Error-Code: EntryNotFound"),
        new("GET /api/models/{id}/tree/main/notes%2Fnone", NotFound, "X-Error-Code: EntryNotFound"),
        new("HEAD /{id}/resolve/{commit}/model.safetensors\nAccept-Encoding: identity", Ok,
            "X-Repo-Commit: {commit}", "ETag: \"{sha256}\"", "X-Linked-ETag: \"{sha256}\"", "Content-Length: {size}"),
        new("HEAD /{id}/resolve/{commit}/config.json\nAccept-Encoding: identity", Ok,
            "X-Repo-Commit: {commit}", "ETag: \"{git}\""),
        new("HEAD /{id}/resolve/{commit}/notes/is%20empty.txt\nAccept-Encoding: identity", Ok, "Content-Length: 0"),
        new("GET /{id}/resolve/{commit}/config.json\nAccept-Encoding: gzip, deflate", Ok, "TinyModel"),
        new("GET /{id}/resolve/main/model.safetensors\nRange: bytes=1048576-", Partial,
            "Content-Range: bytes 1048576-{last}/{size}"),
        new("GET /{id}/resolve/main/none.json", NotFound, "X-Error-Code: EntryNotFound", "X-Repo-Commit: {commit}"),
        new("GET /{id}/resolve/gone/config.json", NotFound, "X-Error-Code: RevisionNotFound"),
        new("GET /api/models/acme/none", NotFound, "X-Error-Code: RepoNotFound"),
        new("GET /api/datasets/{id}", NotFound, "X-Error-Code: RepoNotFound"),
        new("GET /api/models/{id}?blobs=true", Ok, "\"sha256\":\"{sha256}\""),
        new("GET /api/models/{id}/commits/main", Ok, "\"id\":\"{commit}\"", "\"authors\""),
        new("POST /api/models/{id}/paths-info/main", Ok, "\"lastCommit\"", "{sha256}")
        {
            Body = "paths=model.safetensors&paths=none&expand=True",
        },
        new("POST /api/models/{id}/paths-info/main", HttpStatusCode.BadRequest) { Body = "{\"paths\":3}" },
        new("HEAD /api/telemetry/transformers", HttpStatusCode.NoContent),
        new("GET /api/whoami-v2\nAuthorization: Bearer hf_x", HttpStatusCode.Unauthorized),
        new("DELETE /api/models/{id}", HttpStatusCode.MethodNotAllowed),
    ];

    /// <summary>llama-server -hf ORG/MODEL:Q4_K_M.</summary>
    private static readonly RequestStep[] _llama =
    [
        new("GET /api/models/{id}/refs\nAccept: application/json", Ok, "\"name\":\"main\"",
            "\"targetCommit\":\"{commit}\""),
        new("GET /api/models/{id}/tree/{commit}?recursive=true", Ok, "gguf/tiny-Q4_K_M.gguf"),
        new("HEAD /{id}/resolve/{commit}/gguf/tiny-Q4_K_M.gguf", Ok, "Accept-Ranges: bytes", "Content-Length: 100000"),
        new("GET /{id}/resolve/{commit}/gguf/tiny-Q4_K_M.gguf", Ok, "Content-Length: 100000"),
        new("GET /{id}/resolve/{commit}/gguf/tiny-Q4_K_M.gguf\nRange: bytes=99999-", Partial,
            "Content-Range: bytes 99999-99999/100000"),
    ];

    /// <summary>Rust clients, and range and conditional requests.</summary>
    private static readonly RequestStep[] _others =
    [
        new("GET /{id}/resolve/main/model.safetensors\nRange: bytes=0-0", Partial, "Content-Range: bytes 0-0/{size}"),
        new("GET /{id}/resolve/main/model.safetensors\nRange: bytes=-3", Partial, "Content-Length: 3"),
        new("GET /{id}/resolve/main/model.safetensors\nRange: bytes={size}-",
            HttpStatusCode.RequestedRangeNotSatisfiable, "Content-Range: bytes */{size}"),
        new("GET /{id}/resolve/main/model.safetensors\nRange: bytes=0-0,5-6", Ok, "Content-Length: {size}"),
        new("GET /{id}/resolve/main/model.safetensors\nRange: bytes=0-0\nIf-Range: \"other\"", Ok),
        new("GET /{id}/resolve/main/notes/is%20empty.txt\nRange: bytes=0-0", Ok, "Content-Range: bytes */0"),
        new("HEAD /{id}/resolve/main/config.json\nIf-None-Match: \"{git}\"", HttpStatusCode.NotModified),
        new("GET /{id}/raw/main/model.safetensors", Ok, "oid sha256:{sha256}"),
        new("GET /{id}/raw/main/README.md", Ok, "# tiny"),
        new("GET /tiny-1/resolve/refs%2Fheads%2Fmain/README.md", Ok, "# tiny"),
        new("GET /api/models?search=tiny", Ok, "\"id\":\"{id}\""),
        new("GET /{id}/resolve/main/..%2F..%2Fconfig.json", NotFound, "X-Error-Code: EntryNotFound"),
        new("GET /none", NotFound, "X-Error-Code: RepoNotFound"),
    ];

    /// <summary>Returns a client's requests in order.</summary>
    public static RequestStep[] GetSteps(string program) =>
        program switch { "python" => _python, "llama.cpp" => _llama, _ => _others };
}
