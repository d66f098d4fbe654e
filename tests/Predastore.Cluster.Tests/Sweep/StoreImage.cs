using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Sweep;

/// <summary>
/// The directories of a store that has cut its journal, was restarted, and was then killed, so that it has both tables and logs.
/// It is built once and copied back for each round. Two earlier images supply older copies of its files.
/// </summary>
internal sealed class StoreImage(StoreLayout store)
{
    public const string Bucket = "sweep";

    private const int BatchObjects = 8, Objects = 3 * BatchObjects;

    // The metadata copy on the data disks promises all writes that are older than this.
    private static readonly TimeSpan CopyLagMax = TimeSpan.FromSeconds(10);

    // Stored in the metadata, as copies, erasure-coded, and too large for the replay of the index.
    private static readonly int[] Sizes = [100, 4000, 4000, 9000, 40_000, 200_000, 300_000, 2_200_000];

    public string Current => Path.Combine(store.Root, "image");

    /// <summary>The newer one first.</summary>
    public string[] Older => [Current + "-running", Current + "-stopped"];

    public async Task BuildAsync()
    {
        await store.StartAsync();
        using (AmazonS3Client s3 = store.Client())
        {
            await s3.PutBucketAsync(Bucket);
            await PutBatchAsync(0);
            await CutJournalAsync(s3);
        }

        await store.ScrubAsync();
        await Task.WhenAll(store.Processes.Select(process => process.TerminateAsync()));
        await CopyAsync(store.Directories, Older[1]);

        await store.StartAsync();
        await PutBatchAsync(1);
        foreach (S3dProcess process in store.Processes)
            process.Freeze();
        await CopyAsync(store.Directories, Older[0]);
        foreach (S3dProcess process in store.Processes)
            process.Thaw();
        await PutBatchAsync(2);
        await Task.WhenAll(store.ScrubAsync(), Task.Delay(CopyLagMax));
        await store.WaitForAsync(SweepRound.IsWhole);
        await store.Hosts.KillAllAsync();
        await CopyAsync(store.Directories, Current);
    }

    /// <summary>Puts the image in the place of the stopped store.</summary>
    public Task ResetAsync()
    {
        foreach (string directory in store.Directories)
            Directory.Delete(directory, recursive: true);
        return CopyAsync(Directory.GetDirectories(Current), store.Root);
    }

    /// <summary>Reads every object, and returns the errors. Wrong bytes fail the test.</summary>
    public async Task<List<string>> UnreadableAsync()
    {
        using AmazonS3Client s3 = store.Client();
        List<string> errors = [];
        for (int number = 0; number < Objects; number++)
        {
            try
            {
                using GetObjectResponse response = await s3.GetObjectAsync(Bucket, $"{number}");
                Assert.Equal(Content.Name(BytesOf(number)), await Content.NameAsync(response.ResponseStream));
            }
            catch (Exception error) when (NoAnswer.Is(error))
            {
                errors.Add($"object {number}: {error.Message}");
            }
        }

        return errors;
    }

    /// <summary>Stores an object, and tries again while the store elects a leader.</summary>
    public Task PutAsync(int number = Objects + 5) => Wait.UntilAsync(
        async () =>
        {
            using AmazonS3Client s3 = store.Client();
            using var body = new MemoryStream(BytesOf(number));
            var put = new PutObjectRequest { BucketName = Bucket, Key = $"{number}", InputStream = body };
            return await Record.ExceptionAsync(() => s3.PutObjectAsync(put)) is null;
        },
        StoreLayout.Limit, "the store takes a write");

    private static byte[] BytesOf(int number) => Content.Mixed(1, number, Sizes[number % BatchObjects]);

    private static async Task CopyAsync(IEnumerable<string> directories, string target)
    {
        Directory.CreateDirectory(target);
        Assert.True(await S3dProcess.CanRunAsync(["cp", "-a", "--sparse=always", .. directories, target]));
    }

    private Task PutBatchAsync(int batch) => Task.WhenAll(Enumerable.Range(batch * BatchObjects, BatchObjects).Select(PutAsync));

    // Deletions of absent keys fill the journal, and leave the state small. The state gets its first table at the cut.
    private Task CutJournalAsync(AmazonS3Client s3)
    {
        List<KeyVersion> absent =
            [.. Enumerable.Range(0, 200).Select(key => new KeyVersion { Key = $"{key}".PadLeft(1000, 'x') })];
        string state = Directory.GetDirectories(store.Directories[0], "state", SearchOption.AllDirectories)[0];
        return Wait.UntilAsync(
            async () =>
            {
                await Parallel.ForAsync(0, 190, async (_, cancel) => await Record.ExceptionAsync(() => s3.DeleteObjectsAsync(
                    new DeleteObjectsRequest { BucketName = Bucket, Objects = absent, Quiet = true }, cancel)));
                return Directory.GetFiles(state, "*.sst", SearchOption.AllDirectories).Length > 0;
            },
            StoreLayout.Limit, "the journal is cut");
    }
}
