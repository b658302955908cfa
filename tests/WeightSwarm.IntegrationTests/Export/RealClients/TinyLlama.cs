using System.Text;

namespace WeightSwarm.IntegrationTests.Export.RealClients;

/// <summary>Writes a one-layer Llama with random weights, as a GGUF file that llama.cpp and Ollama can run.</summary>
internal static class TinyLlama
{
    private const int Width = 64, FeedForward = 128, Heads = 2, Alignment = 32;

    // GGUF's value types, and llama.cpp's token types.
    private const int U32 = 4, I32 = 5, F32 = 6, Text = 8, List = 9;
    private const int Normal = 1, Unknown = 2, Control = 3, RawByte = 6;

    private static readonly (string Piece, int Type)[] _tokens =
    [
        ("<unk>", Unknown), ("<s>", Control), ("</s>", Control),
        .. Enumerable.Range(0, 256).Select(value => ($"<0x{value:X2}>", RawByte)),
        .. "▁abcdefghijklmnopqrstuvwxyz".Select(letter => ($"{letter}", Normal)),
    ];

    private static readonly (string Name, int[] Shape)[] _tensors =
    [
        ("token_embd", [Width, _tokens.Length]), ("output_norm", [Width]), ("output", [Width, _tokens.Length]),
        ("blk.0.attn_norm", [Width]), ("blk.0.attn_q", [Width, Width]), ("blk.0.attn_k", [Width, Width]),
        ("blk.0.attn_v", [Width, Width]), ("blk.0.attn_output", [Width, Width]), ("blk.0.ffn_norm", [Width]),
        ("blk.0.ffn_gate", [Width, FeedForward]), ("blk.0.ffn_up", [Width, FeedForward]),
        ("blk.0.ffn_down", [FeedForward, Width]),
    ];

    private static readonly (string Key, int Value)[] _numbers =
    [
        ("general.file_type", 0), ("llama.block_count", 1), ("llama.context_length", 512),
        ("llama.embedding_length", Width), ("llama.feed_forward_length", FeedForward),
        ("llama.attention.head_count", Heads), ("llama.attention.head_count_kv", Heads),
        ("llama.rope.dimension_count", Width / Heads), ("tokenizer.ggml.bos_token_id", 1),
        ("tokenizer.ggml.eos_token_id", 2),
    ];

    private static readonly (string Key, string Value)[] _texts =
        [("general.architecture", "llama"), ("tokenizer.ggml.model", "llama")];

    /// <summary>Returns the file's bytes. Models with different seeds continue a prompt differently.</summary>
    public static byte[] Create(int seed)
    {
        using var file = new MemoryStream();
        using var writer = new BinaryWriter(file);
        writer.Write("GGUF"u8);
        writer.Write(3);
        writer.Write((long)_tensors.Length);
        WriteMetadata(writer);
        WriteTensorList(writer);
        while (file.Length % Alignment != 0) writer.Write((byte)0);
        var random = new Random(seed);
        foreach (var (name, shape) in _tensors)
            for (var i = 0; i < CountElements(shape); i++)
            {
                // Only letters get a score, so the model writes valid text and never stops early.
                var isMuted = name == "output" && _tokens[i / Width].Type != Normal;
                writer.Write(shape.Length == 1 ? 1f : isMuted ? 0f : (random.NextSingle() - 0.5f) / 2);
            }
        return file.ToArray();
    }

    private static void WriteMetadata(BinaryWriter writer)
    {
        writer.Write((long)_numbers.Length + _texts.Length + 4);
        foreach (var (key, value) in _texts) WriteText(WriteKey(writer, key, Text), value);
        foreach (var (key, value) in _numbers) WriteKey(writer, key, U32).Write(value);
        WriteKey(writer, "llama.attention.layer_norm_rms_epsilon", F32).Write(1e-5f);
        WriteTokenList("tokenizer.ggml.tokens", Text, token => WriteText(writer, token.Piece));
        WriteTokenList("tokenizer.ggml.scores", F32, _ => writer.Write(0f));
        WriteTokenList("tokenizer.ggml.token_type", I32, token => writer.Write(token.Type));

        void WriteTokenList(string key, int type, Action<(string Piece, int Type)> write)
        {
            WriteKey(writer, key, List).Write(type);
            writer.Write((long)_tokens.Length);
            Array.ForEach(_tokens, write);
        }
    }

    // Every tensor holds 32-bit floats, and its size is a multiple of the alignment.
    private static void WriteTensorList(BinaryWriter writer)
    {
        var offset = 0L;
        foreach (var (name, shape) in _tensors)
        {
            WriteText(writer, $"{name}.weight");
            writer.Write(shape.Length);
            foreach (var length in shape) writer.Write((long)length);
            writer.Write(0);
            writer.Write(offset);
            offset += sizeof(float) * CountElements(shape);
        }
    }

    private static int CountElements(int[] shape) => shape.Aggregate((product, length) => product * length);

    private static BinaryWriter WriteKey(BinaryWriter writer, string key, int type)
    {
        WriteText(writer, key);
        writer.Write(type);
        return writer;
    }

    private static void WriteText(BinaryWriter writer, string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        writer.Write((long)bytes.Length);
        writer.Write(bytes);
    }
}
