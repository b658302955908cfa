namespace WeightSwarm.Core.Content.Weights;

/// <summary>The kind of a model file, which determines how it is inspected.</summary>
public enum ModelFileKind
{
    /// <summary>Text, images and other files that need no inspection.</summary>
    Other,
    /// <summary>Safetensors weights, whose header can be validated.</summary>
    Safetensors,
    /// <summary>GGUF weights, whose header can be validated.</summary>
    Gguf,
    /// <summary>An ONNX model, which may refer to weights in other files.</summary>
    Onnx,
    /// <summary>An index that maps tensors to shards.</summary>
    ShardIndex,
    /// <summary>A config file that declares the architecture.</summary>
    Config,
    /// <summary>A zip archive that may contain pickles, as written by PyTorch, Keras and NumPy.</summary>
    Archive,
    /// <summary>A Python pickle file that is not inside an archive.</summary>
    Pickle,
    /// <summary>A file that loaders would treat as a pickle but that lacks the header of protocol 2 or newer.</summary>
    PossiblePickle,
    /// <summary>HDF5, as saved by older Keras. May contain Lambda layers.</summary>
    Hdf5,
    /// <summary>A tar archive containing pickles, as saved by NeMo and early versions of torch.</summary>
    Tar,
    /// <summary>A NumPy array, which may contain pickled objects.</summary>
    Numpy,
    /// <summary>A single compressed file, such as joblib writes.</summary>
    Compressed,
    /// <summary>Weights in a code-free format that is not inspected: Flax, TensorFlow Lite, older ggml.</summary>
    OtherWeights,
    /// <summary>Unrecognised content.</summary>
    Unknown,
}
