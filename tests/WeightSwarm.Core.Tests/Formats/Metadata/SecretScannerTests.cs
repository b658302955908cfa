using System.Text;
using WeightSwarm.Formats.Metadata;

namespace WeightSwarm.Tests.Formats.Metadata;

public sealed class SecretScannerTests
{
    // Assembled at run time, so that no file in the repository contains something that looks like a token.
    private static readonly string _token = "hf_" + new string('a', 17) + "Zz0123456789ABCDE";

    [Theory]
    [InlineData("{0}")]
    [InlineData("HF_TOKEN={0}\n")]
    [InlineData("login(token=\"{0}\")")]
    [InlineData("hf_ and then\thf_short and {0}")]
    public void Find_HuggingFaceToken_IsFound(string text) =>
        Assert.Contains("Hugging Face", Find(string.Format(null, text, _token)), StringComparison.Ordinal);

    [Fact]
    public void Find_TokenInUtf16_IsFound()
    {
        Assert.NotNull(SecretScanner.Find([.. Encoding.Unicode.GetPreamble(), .. Encoding.Unicode.GetBytes(_token)]));
        Assert.NotNull(SecretScanner.Find(Encoding.BigEndianUnicode.GetBytes(_token)));
    }

    [Theory]
    [InlineData("OPENSSH ")]
    [InlineData("RSA ")]
    [InlineData("")]
    public void Find_PrivateKey_IsFound(string kind) =>
        Assert.Contains(
            "private key", Find($"x\n-----BEGIN {kind}PRIVATE " + "KEY-----\nAAAA"), StringComparison.Ordinal);

    [Theory]
    [InlineData("")]
    [InlineData("hf_")]
    [InlineData("export HF_TOKEN=hf_xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx")]
    [InlineData("hf_hub_download(repo_id, filename)")]
    [InlineData("-----BEGIN CERTIFICATE-----")]
    [InlineData("-----BEGIN RSA PRIVATE " + "KEY-----\n...\n-----END")]
    [InlineData("-----BEGIN PRIVATE " + "KEY-----\\nMIIEvQIBADAN...")]
    [InlineData("if line == '-----BEGIN PRIVATE " + "KEY-----':")]
    [InlineData("https://user:password@host/ postgres://postgres:postgres@db http://me:${PASS}@proxy:80")]
    [InlineData("https://USER:YOUR_TOKEN@hf.co https://a:<secret>@b https://{user}:{pw}@b redis://:****@b")]
    [InlineData("docker://ubuntu:22.04@sha256:ab http://localhost:8080,ann@lab.org ssh://git@host:22/a@b")]
    [InlineData("AKIAIOSFODNN7EXAMPLE aws_secret_access_key = wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY")]
    [InlineData("AKIAGLLKMSTAVEEGHLRK")]
    [InlineData("sk-xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx #sk-container-id-1 sk-ant-your-key-goes-here-in-this")]
    [InlineData("task-0123456789abcdef0123456789abcdef xoxb-your-bot-token api_key=os.environ['OPENAI_API_KEY']")]
    [InlineData("{\"api_key\": 31999, \"sk-\": 7, \"AKIA\": 8, \"://\": 9, \"@\": 10, \"password\": 11000}")]
    public void Find_DocumentationExamples_ReturnsNull(string text) => Assert.Null(Find(text));

    [Fact]
    public void Find_TokenInsideLongerWord_ReturnsNull() => Assert.Null(Find("a" + _token));

    [Theory]
    [InlineData("AWS", "AKIA", 16)]
    [InlineData("AWS", "AWS_SECRET_ACCESS_KEY=", 40)]
    [InlineData("Google", "AIza", 35)]
    [InlineData("Azure", "AccountName=a;AccountKey=", 86)]
    [InlineData("OpenAI", "sk-proj-", 100)]
    [InlineData("API key", "sk-", 48)]
    [InlineData("Anthropic", "sk-ant-api03-", 95)]
    [InlineData("Slack", "xoxb-1234-5678-", 24)]
    [InlineData("GitLab", "glpat-", 20)]
    [InlineData("GitHub", "gho_", 36)]
    [InlineData("Stripe", "sk_live_", 24)]
    [InlineData("Biases", "wandb.login(key=\\\"", 40)]
    [InlineData("API key", "os.environ.WANDB_API_KEY = '", 40)]
    [InlineData("URL", "postgres://ann:", 12, "@db.internal/prod")]
    public void Find_KeyOfAService_IsFoundInAnyContext(string name, string prefix, int length, string suffix = "")
    {
        for (var seed = 0; seed < 50; seed++)
        {
            var random = new Random(seed);
            var key = $"{prefix}7{new string(random.GetItems<char>("23456789ABCDEF", length - 1))}{suffix}";
            var text = random.GetItems<string>(["", "x=\"", "line\n", "line\\n", "\u00e9 "], 1)[0] + key + "\"\n";
            Assert.True(Find(text)?.Contains(name, StringComparison.Ordinal), $"seed {seed}: {Find(text)}");
        }
    }

    [Theory]
    [InlineData(".env", "DB_PASSWORD=hunter2", true)]
    [InlineData(".netrc", "machine a login b password hunter2", true)]
    [InlineData("a/credentials.json", "{\"client_secret\": \"hunter2\"}", true)]
    [InlineData("signing.p12", "0", true)]
    [InlineData(".env.example", "HF_TOKEN=your_token_here\nPASSWORD=\nPORT=8000", false)]
    [InlineData(".pylintrc", "max-line-length=100", false)]
    [InlineData("README.md", "DB_PASSWORD=hunter2", false)]
    public void Find_AnyPassword_CountsOnlyInAFileOfCredentials(string path, string text, bool isSecret) =>
        Assert.Equal(isSecret, SecretScanner.Find(path, Encoding.UTF8.GetBytes(text)) is not null);

    [Fact]
    public void Find_RandomBytesAndBase64_ReturnsNull()
    {
        var bytes = new byte[SecretScanner.MaxSearchedBytes];
        new Random(1).NextBytes(bytes);
        Assert.Null(SecretScanner.Find(bytes));
        Assert.Null(Find(Convert.ToBase64String(bytes)));
    }

    // A quadratic search would take hours.
    [Theory]
    [InlineData("hf_")]
    [InlineData("sk-ant-xxxxxx")]
    [InlineData("://a:b")]
    [InlineData("key=$")]
    [InlineData("-----BEGIN ")]
    public void Find_RepeatedStartOfASecret_Finishes(string part) =>
        Assert.Null(SecretScanner.Find(".env", Encoding.UTF8.GetBytes(
            string.Concat(Enumerable.Repeat(part, (1 << 20) / part.Length)))));

    private static string? Find(string text) => SecretScanner.Find(Encoding.UTF8.GetBytes(text));
}
