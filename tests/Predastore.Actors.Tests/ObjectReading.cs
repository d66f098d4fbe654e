using System.IO.Pipelines;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Tests;

internal static class ObjectReading
{
    public static async Task<byte[]> BytesAsync(this IObjectReader reader, long offset, long length)
    {
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 0));
        await reader.StartAsync(offset, length, CancellationToken.None);
        await reader.CopyToAsync(pipe.Writer, CancellationToken.None);
        await pipe.Writer.CompleteAsync();
        using var read = new MemoryStream();
        await pipe.Reader.CopyToAsync(read);
        return read.ToArray();
    }
}
