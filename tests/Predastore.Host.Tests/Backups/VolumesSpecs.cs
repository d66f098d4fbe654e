using Predastore.Actors.Backups.Repositories;
using Predastore.Host.Features.Backups;
using Xunit;

namespace Predastore.Host.Tests.Backups;

public sealed class VolumesSpecs
{
    [Fact]
    public async Task Stream_should_come_back_and_name_a_file_that_is_damaged_or_missing()
    {
        using var folder = new TempFolder();
        using var place = new RepositoryDirectory(folder.Path);
        byte[] bytes = [.. Enumerable.Range(0, 250).Select(number => (byte)number)];
        var writer = new VolumeWriter(place, "data", volumeBytes: 100);
        foreach (byte[] chunk in bytes.Chunk(30))
            await writer.WriteAsync(chunk, CancellationToken.None);
        Volumes volumes = await writer.FinishAsync(CancellationToken.None);

        Assert.Equal(bytes, await ReadAsync());
        folder.Write("data-000003", "other");
        Assert.Contains("data-000003 is damaged", (await Assert.ThrowsAsync<InvalidDataException>(ReadAsync)).Message);
        File.Delete(folder["data-000002"]);
        Assert.Contains("data-000002 is missing", (await Assert.ThrowsAsync<InvalidDataException>(ReadAsync)).Message);

        async Task<byte[]> ReadAsync()
        {
            using var all = new MemoryStream();
            await using var reader = new VolumeReader(place, "data", volumes);
            await reader.CopyToAsync(all);
            return all.ToArray();
        }
    }
}
