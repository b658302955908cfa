using System.Collections.Immutable;
using System.Globalization;
using System.Runtime.InteropServices;

namespace WeightSwarm.Core.Content.Formats;

/// <summary>
/// Follows a pickle's stack as far as it holds texts, for STACK_GLOBAL takes its names from there, and the storages of
/// torch, which say how many bytes follow. Nothing is ever imported, called or made. What cannot be followed is said to
/// be dangerous.
/// </summary>
internal sealed class PickleMachine
{
    private const int DeepestStack = 1 << 20;
    private const int MaxMemo = 1 << 16;
    private const int MaxNames = 64;
    private const long MaxKeptCharacters = 16 << 20;

    // A text that was not kept.
    private static readonly object _someText = new();

    // A text, a number, a TorchStorage.Type, a TorchStorage; null for all else.
    private readonly List<object?> _stack = [];
    // How high the stack was at each mark.
    private readonly Stack<int> _marks = new();
    private readonly SortedDictionary<uint, object> _memo = [];
    private readonly SortedSet<string> _suspicious = new(StringComparer.Ordinal);
    private readonly TorchStorages _storages = new();
    // How high the stack is once the array that joblib is describing has been described; -1 for none.
    private int _arrayHeight = -1;
    private uint _memoized;
    private bool _hasPut;
    private long _kept;

    /// <summary>"os.system": what it names and tensors do not need; the first 64 of them.</summary>
    public ImmutableArray<string> Suspicious => [.. _suspicious];
    /// <summary>Why it cannot be followed, or null.</summary>
    public string? Lost { get; private set; }
    /// <summary>It names something to import, by texts that a program would write or that were not kept.</summary>
    public bool HasName { get; private set; }
    /// <summary>Bytes that all storages take behind the pickles of torch's old format; 0 for none.</summary>
    public long StorageBytes => _storages.Bytes;

    /// <summary>joblib has described an array, whose bytes now stand within the pickle.</summary>
    public bool IsAtArray { get; private set; }

    /// <summary>Forgets all but what was found: another pickle begins.</summary>
    public void Reset()
    {
        _stack.Clear();
        _marks.Clear();
        _memo.Clear();
        _memoized = 0;
        _hasPut = false;
    }

    /// <summary>A text, or null for one that is too long for a name or has escapes.</summary>
    public void PushText(string? text)
    {
        if (text is not null && (_kept += text.Length) > MaxKeptCharacters) text = null;
        Push(text ?? _someText);
    }

    /// <summary>Anything that is neither a text nor a number that matters.</summary>
    public void PushOther() => Push(null);

    /// <summary>A whole number.</summary>
    public void PushNumber(long number) => Push(number);

    /// <summary>An opcode that names a global itself.</summary>
    public void Named(byte opcode, string module, string name)
    {
        Check(module, name);
        if (opcode == PickleOpcode.Inst) PopMark();
        PushGlobal(module, name);
    }

    /// <summary>PUT in its forms.</summary>
    public void Put(uint index)
    {
        _hasPut = true;
        Remember(index);
    }

    /// <summary>GET in its forms.</summary>
    public void Get(uint index) =>
        Push(_memo.GetValueOrDefault(index) ?? (_memo.Count >= MaxMemo ? _someText : null));

    /// <summary>An opcode of which only the effect on the stack matters.</summary>
    public void Step(byte opcode)
    {
        switch (opcode)
        {
            case PickleOpcode.Mark: Mark(); break;
            case PickleOpcode.Pop: Pop(); break;
            case PickleOpcode.Dup: Push(_stack.Count > 0 ? _stack[^1] : null); break;
            case PickleOpcode.PopMark or PickleOpcode.Appends or PickleOpcode.SetItems or PickleOpcode.AddItems:
                PopMark();
                break;
            case PickleOpcode.Tuple: Push(PopStorage()); break;
            case PickleOpcode.List or PickleOpcode.Dict or PickleOpcode.FrozenSet
                or PickleOpcode.Obj:
                PopMark();
                Push(null);
                break;
            case PickleOpcode.Append: Drop(1); break;
            case PickleOpcode.Build:
                Drop(1);
                IsAtArray |= _stack.Count == _arrayHeight;
                break;
            case PickleOpcode.SetItem: Drop(2); break;
            case PickleOpcode.BinPersId:
                if (_stack.Count > 0 && _stack[^1] is TorchStorage storage) _storages.Add(storage);
                Replace(1);
                break;
            case PickleOpcode.Tuple1: Replace(1); break;
            case PickleOpcode.Reduce or PickleOpcode.NewObj or PickleOpcode.Tuple2: Replace(2); break;
            case PickleOpcode.NewObjEx or PickleOpcode.Tuple3: Replace(3); break;
            case PickleOpcode.StackGlobal: StackGlobal(); break;
            case PickleOpcode.Memoize: Memoize(); break;
            case PickleOpcode.Ext1 or PickleOpcode.Ext2 or PickleOpcode.Ext4:
                Lose("it uses the registry of extensions");
                Push(null);
                break;
            case PickleOpcode.Proto or PickleOpcode.Frame or PickleOpcode.ReadOnlyBuffer or PickleOpcode.Stop: break;
            default: Push(null); break;
        }
    }

    /// <summary>From here on nothing is sure.</summary>
    public void Lose(string why) => Lost ??= why;

    private void StackGlobal()
    {
        var marked = _marks.TryPeek(out var height) ? height : 0;
        var (module, name) = _stack.Count - marked >= 2 ? (_stack[^2], _stack[^1]) : (null, null);
        if (module is string from && name is string what)
        {
            Check(from, what);
            Drop(2);
            PushGlobal(from, what);
        }
        else
        {
            Lose("it names something by texts that cannot be followed");
            HasName |= IsText(module) && IsText(name);
            Replace(2);
        }
    }

    private void PushGlobal(string module, string name)
    {
        Push(TorchStorage.TypeOf(module, name));
        if (module == "joblib.numpy_pickle" && name == "NumpyArrayWrapper") _arrayHeight = _stack.Count;
    }

    private static bool IsText(object? item) => item is string || item == _someText;

    private TorchStorage? PopStorage()
    {
        var from = _marks.TryPeek(out var height) ? height : _stack.Count;
        var storage = TorchStorage.Of(CollectionsMarshal.AsSpan(_stack)[from..]);
        PopMark();
        return storage;
    }

    private void Check(string module, string name)
    {
        HasName |= IsWritten(module) && IsWritten(name);
        if (PickleGlobals.IsAllowed(module, name)) return;
        if (_suspicious.Count < MaxNames) _suspicious.Add($"{module}.{name}");
    }

    private static bool IsWritten(string name) => name.Length > 0 && name.All(c => c is > ' ' and <= '~');

    // An index that MEMOIZE takes is the number of entries, which is not counted where PUT may replace some.
    private void Memoize()
    {
        if (_hasPut) Lose("it mixes two ways of numbering its memo");
        Remember(_memoized++);
    }

    private void Remember(uint index)
    {
        var top = _stack.Count > 0 ? _stack[^1] : null;
        if (top is null || _memo.Count >= MaxMemo) _memo.Remove(index);
        else _memo[index] = top;
    }

    private void Push(object? value)
    {
        if (_stack.Count < DeepestStack) _stack.Add(value);
        else Lose(string.Create(CultureInfo.InvariantCulture, $"its stack is deeper than {DeepestStack}"));
    }

    private void Replace(int count)
    {
        Drop(count);
        Push(null);
    }

    private void Mark()
    {
        if (_marks.Count < DeepestStack) _marks.Push(_stack.Count);
        else Lose(string.Create(CultureInfo.InvariantCulture, $"it has more than {DeepestStack} marks"));
    }

    private void Pop()
    {
        if (_marks.TryPeek(out var height) && height == _stack.Count) _marks.Pop();
        else Drop(1);
    }

    private void Drop(int count)
    {
        var there = _stack.Count - (_marks.TryPeek(out var height) ? height : 0);
        if (there < count) Lose("it takes more from its stack than there is");
        count = Math.Min(count, there);
        _stack.RemoveRange(_stack.Count - count, count);
    }

    private void PopMark()
    {
        if (_marks.TryPop(out var height)) _stack.RemoveRange(height, _stack.Count - height);
        else Lose("it takes a mark from its stack that is not there");
    }
}
