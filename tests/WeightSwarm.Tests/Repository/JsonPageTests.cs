using System.Text.RegularExpressions;
using Google.Protobuf.Reflection;
using WeightSwarm.Cli.Output.Json;
using WeightSwarm.V1;
using FieldType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace WeightSwarm.Tests.Repository;

/// <summary>The JSON reference matches the protos. Run with RECORD_GOLDEN=1 to regenerate its lists.</summary>
public class JsonPageTests
{
    private const string Page = "protos/json.md", FirstHeading = "## Schemas\n";
    private const int Columns = 120;

    [Fact]
    public void Page_ListsAllKeys()
    {
        var outputs = JsonSchemas.Messages.Values.Where(type => type.GetSchemas().Count > 0)
            .OrderBy(type => type.GetSchemas()[0], StringComparer.Ordinal).ToList();
        var objects = outputs.SelectMany(ListNestedTypes).Append(JsonSchemas.Messages[nameof(ErrorOutput)])
            .Except(outputs).OrderBy(type => type.Name, StringComparer.Ordinal);
        var path = RepositoryFiles.Absolute(Page);
        var expected = File.ReadAllText(path).Split(FirstHeading)[0]
            + $"{FirstHeading}\n{Describe(outputs)}\n## Objects\n\n{Describe(objects)}";

        if (Environment.GetEnvironmentVariable("RECORD_GOLDEN") == "1") File.WriteAllText(path, expected);
        Assert.True(expected == File.ReadAllText(path), $"{Page} is out of date: run this test with RECORD_GOLDEN=1");
    }

    [Fact]
    public void Page_ListsChoicesFromEveryLineOfAComment() =>
        Assert.Matches(@"kind: \(added\|[^)]*\bleft\|[^)]*\btarget\)", RepositoryFiles.Text(Page));

    private static IEnumerable<DescriptorProto> ListNestedTypes(DescriptorProto type) => ListKeys(type)
        .Where(key => key.Field.Type == FieldType.Message).Select(key => key.Field.GetMessageType())
        .SelectMany(nested => ListNestedTypes(nested).Append(nested));

    private static IEnumerable<Key> ListKeys(DescriptorProto type, bool mayBeOmitted = false)
    {
        var keys = type.Field.SelectMany(field => field.GetJsonOptions() switch
        {
            { Hidden: true } => [],
            { Flatten: true } => ListKeys(field.GetMessageType(), mayBeOmitted || field.IsNullIfEmpty()),
            var options => [new Key(type, field, mayBeOmitted || options.OmitEmpty || options.OnlyIf.Length > 0)],
        });
        return JsonSchemas.Messages.TryGetValue($"{type.Name}Extras", out var extras)
            ? keys.Concat(ListKeys(extras, mayBeOmitted)) : keys;
    }

    private static string Describe(IEnumerable<DescriptorProto> types) =>
        $"```text\n{string.Join('\n', types.SelectMany(Describe))}\n```\n";

    private static IEnumerable<string> Describe(DescriptorProto type)
    {
        var file = Path.GetFileName(GetPath(type));
        var title = type.GetSchemas() is { Count: > 0 } schemas
            ? $"{string.Join(", ", schemas)} ({type.Name} in {file})" : $"{type.Name} ({file})";
        yield return $"{title}  {FindSource(type).Groups["comment"]}".TrimEnd();
        var keys = ListKeys(type).GroupBy(key => key.Field.GetKey().Split('.')[0]).SelectMany(group => group);
        var line = "   ";
        foreach (var key in keys.Select(Describe))
        {
            // A long list of choices continues on the next line.
            foreach (var word in key.Length < Columns / 2 ? [$" {key},"] : Regex.Split($" {key},", @"(?<=\|)"))
            {
                if ((line + word).Length > Columns)
                {
                    yield return line;
                    line = word[0] == ' ' ? "   " : "        ";
                }
                line += word;
            }
        }
        yield return line.TrimEnd(',');
    }

    private static string Describe(Key key)
    {
        var (field, options) = (key.Field, key.Field.GetJsonOptions());
        var type = field.Type switch
        {
            FieldType.Message => field.GetMessageType().Name,
            FieldType.String => FindChoices(key) ?? "string",
            _ when field.IsRepeated() => null,
            FieldType.Bool => "bool",
            FieldType.Double => "float",
            FieldType.Uint64 when options.Time => "time",
            FieldType.Uint32 or FieldType.Uint64 or FieldType.Int32 or FieldType.Int64 => "int",
            FieldType.Sint32 or FieldType.Sint64 => "int",
            _ => null,
        };
        Assert.True(type is not null, $"{key.Owner.Name}.{field.Name} has no JSON form: hide it or change its type");
        var mayBeNull = options.NullUnless.Length > 0 || (field.IsNullIfEmpty() && !options.OmitEmpty);
        return $"{field.GetKey()}{(key.MayBeOmitted ? "*" : "")}: {type}{(field.IsRepeated() ? "[]" : "")}"
            + (mayBeNull ? "?" : "");
    }

    /// <summary>Returns the values of a field whose comment, above or beside it, starts with "a | b".</summary>
    private static string? FindChoices(Key key)
    {
        const string Choices = @"// (?<choices>[\w-]+( \|(\n  //)? [\w-]+)+)";
        var declaration = $@"[a-z ]+ {key.Field.Name} = ";
        var match = Regex.Match(
            FindSource(key.Owner).Value, $@"\n(  {Choices}.*\n{declaration}|{declaration}.*{Choices})");
        return match.Success ? $"({Regex.Replace(match.Groups["choices"].Value, @"[\s/]", "")})" : null;
    }

    private static Match FindSource(DescriptorProto type) => Regex.Match(
        RepositoryFiles.Text(GetPath(type)), $@"\n(\n// (?<comment>.*)\n)?message {type.Name} \{{(?s:.*?)\n\}}");

    private static string GetPath(DescriptorProto type) =>
        $"protos/{JsonSchemas.Files.File.Single(file => file.MessageType.Contains(type)).Name}";

    private sealed record Key(DescriptorProto Owner, FieldDescriptorProto Field, bool MayBeOmitted);
}
