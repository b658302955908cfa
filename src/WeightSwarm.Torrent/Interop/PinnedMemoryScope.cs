using System.Buffers;
using System.Text;

namespace WeightSwarm.Torrent.Interop;

/// <summary>Pins managed memory while native code reads it.</summary>
internal sealed unsafe class PinnedMemoryScope : IDisposable
{
    private readonly List<MemoryHandle> _pins = [];

    public NativeSpan Pin(ReadOnlyMemory<byte> memory)
    {
        var pin = memory.Pin();
        _pins.Add(pin);
        return new NativeSpan((byte*)pin.Pointer, memory.Length);
    }

    /// <summary>Pins a UTF-8 copy of the text, without a terminator.</summary>
    public NativeSpan Pin(string text) => Pin(Encoding.UTF8.GetBytes(text));

    public void Dispose()
    {
        foreach (var pin in _pins)
            pin.Dispose();
    }
}
