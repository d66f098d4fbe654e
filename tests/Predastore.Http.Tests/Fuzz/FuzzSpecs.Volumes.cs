using System.Buffers.Binary;
using System.IO.Hashing;
using CsCheck;
using Predastore.Actors.Remotes;
using Predastore.Http.Migration.Volume;
using Predastore.Http.Minio.Volume;
using Predastore.Http.Protocol;

namespace Predastore.Http.Tests.Fuzz;

/// <summary>The metadata files of a MinIO volume.</summary>
public sealed partial class FuzzSpecs
{
    // What MinIO stores for a null version and a tagged version of "hello\n", and a delete marker.
    private static readonly byte[] StoredKey = Convert.FromBase64String("""
        WEwyIAEAAwDGAAADoAMDA8Qml8QQPGQGIOsfSimW1MeKK7wvHNMY9cdyAA6PKcQEKVBM7QIAAADEP4OkVHlwZQKmRGVsT2Jqg6JJRMQQPGQGIOsf
        SimW1MeKK7wvHKVNVGltZdMY9cdyAA6PKadNZXRhU3lzgKF2AMQml8QQcc3Cv6nZTGCKXSIuuf/8HtMY9cdx+1S65sQEJgVJNwEGAAHFAZ6DpFR5
        cGUBpVYyT2Jq3gARoklExBBxzcK/qdlMYIpdIi65//wepEREaXLEEB0WmfwYG08Jkz7rgkJEZTCmRWNBbGdvAaNFY00Bo0VjTgCnRWNCU2l6ZdIA
        EAAAp0VjSW5kZXgBpkVjRGlzdJEBqENTdW1BbGdvAahQYXJ0TnVtc5EBqVBhcnRFVGFnc8CpUGFydFNpemVzkQaqUGFydEFTaXplc5EGpFNpemUG
        pU1UaW1l0xj1x3H7VLrmp01ldGFTeXOCvHgtbWluaW8taW50ZXJuYWwtaW5saW5lLWRhdGHEBHRydWW0eC1taW5pby1pbnRlcm5hbC1jcmPEBRE1
        Pdi+p01ldGFVc3KFrWNhY2hlLWNvbnRyb2yobm8tY2FjaGWkZXRhZ9kgYjE5NDZhYzkyNDkyZDIzNDdjNjIzNWI0ZDI2MTExODStWC1BbXotVGFn
        Z2luZ6lhPWIrYyZkPWWuWC1BbXotTWV0YS1Gb2+jYmFyrGNvbnRlbnQtdHlwZbhhcHBsaWNhdGlvbi9vY3RldC1zdHJlYW2hdgDEJpfEEAAAAAAA
        AAAAAAAAAAAAAADTGPXHcfGjnNLEBBnb7LsBBgABxQFAg6RUeXBlAaVWMk9iat4AEaJJRMQQAAAAAAAAAAAAAAAAAAAAAKRERGlyxBDXdkqIZZlG
        DaYk/c8CBshapkVjQWxnbwGjRWNNAaNFY04Ap0VjQlNpemXSABAAAKdFY0luZGV4AaZFY0Rpc3SRAahDU3VtQWxnbwGoUGFydE51bXORAalQYXJ0
        RVRhZ3PAqVBhcnRTaXplc5EGqlBhcnRBU2l6ZXORBqRTaXplBqVNVGltZdMY9cdx8aOc0qdNZXRhU3lzgbx4LW1pbmlvLWludGVybmFsLWlubGlu
        ZS1kYXRhxAR0cnVlp01ldGFVc3KCrGNvbnRlbnQtdHlwZbhhcHBsaWNhdGlvbi9vY3RldC1zdHJlYW2kZXRhZ9kgYjE5NDZhYzkyNDkyZDIzNDdj
        NjIzNWI0ZDI2MTExODShdgDOXeRUYwGCpG51bGzEJiqlkG9aQ5Xa5OHcOsZjyMvqnTawinR0T3jpSs3ykG9UaGVsbG8K2SQ3MWNkYzJiZi1hOWQ5
        LTRjNjAtOGE1ZC0yMjJlYjlmZmZjMWXEJiqlkG9aQ5Xa5OHcOsZjyMvqnTawinR0T3jpSs3ykG9UaGVsbG8K
        """);

    [Fact]
    public void Changed_volume_metadata_should_be_refused_or_return_the_stored_data() => Fuzz(
        Gen.Select(Gen.Int[0, StoredKey.Length - 1], Gen.Byte).Array[0, 3],
        _ => StoredKey.Length,
        edits =>
        {
            const int BodyAt = 13;
            byte[] file = [.. StoredKey];
            int end = BodyAt + BinaryPrimitives.ReadInt32BigEndian(file.AsSpan(BodyAt - 4));
            foreach ((int at, byte value) in edits)
                file[at] = value;

            // Without a matching checksum, no edit would reach the parser.
            BinaryPrimitives.WriteUInt32BigEndian(file.AsSpan(end + 1), (uint)XxHash64.HashToUInt64(file.AsSpan(BodyAt..end)));
            try
            {
                foreach (XlVersion version in XlMeta.Parse(file).Versions.Where(one => !one.Inline.IsEmpty && one.Size > 0))
                {
                    _ = (VolumeHeaders.Listed("key", version), VolumeHeaders.Read(version));
                    Assert.Equal("hello\n"u8, XlBlocks.Read("", version, 0, version.Size).Single().Span);
                }
            }
            catch (Exception error) when (error is InvalidDataException or MinioVolumeException or RemoteStoreException)
            {
                Assert.NotEmpty(edits);
                throw S3Error.InvalidArgument.Because(error.Message);
            }
        });
}
