using Predastore.Shards.Crypto;
using Predastore.Testing;
using Xunit;

namespace Predastore.Shards.Tests.Crypto;

public sealed class KeySpecs
{
    private static readonly Guid Cluster = Guid.ParseExact("00112233445566778899aabbccddeeff", "N");

    private static byte[] Bytes(int first) => [.. Enumerable.Range(first, 32).Select(i => (byte)i)];

    [Fact]
    public void Wrapped_keys_should_equal_the_golden_files()
    {
        using MasterKeys master = new(new MasterKey(Bytes(0x40)));
        using BucketKey bucket = new(Bytes(0x80), 1);
        using DataKey data = new(Bytes(0));
        Assert.Equal(Golden.Bytes("wrapped-bucket-key-v1.bin"), master.WrapBucketKey(bucket));
        Assert.Equal(Golden.Bytes("wrapped-data-key-v1.bin"), bucket.WrapDataKey(data));
        Assert.Equal(Golden.Bytes("wrapped-secret-v1.bin"), master.Wrap(KeyPurpose.StoredSecret, "correct horse"u8));
        Assert.Equal(Golden.Bytes("wrapped-session-key-v1.bin"), master.Wrap(KeyPurpose.SessionToken, Bytes(0)));
        Assert.Equal(Golden.Bytes("master-fingerprint-v1.bin"), master.Current.Fingerprint(Cluster));

        using BucketKey bucketAgain = master.UnwrapBucketKey(Golden.Bytes("wrapped-bucket-key-v1.bin"), 1);
        Assert.Equal(Bytes(0x80), bucketAgain.Bytes);
        using DataKey dataAgain = bucketAgain.UnwrapDataKey(Golden.Bytes("wrapped-data-key-v1.bin"));
        Assert.Equal(Bytes(0), dataAgain.Bytes);
        Assert.Equal("correct horse"u8, master.Unwrap(KeyPurpose.StoredSecret, Golden.Bytes("wrapped-secret-v1.bin")));
    }

    [Fact]
    public void Flipping_any_byte_of_a_wrapped_key_should_be_detected()
    {
        using BucketKey bucket = BucketKey.Generate(1);
        byte[] blob = bucket.WrapDataKey(DataKey.Generate());
        for (int i = 0; i < blob.Length; i++)
        {
            for (int bit = 0; bit < 8; bit++)
            {
                blob[i] ^= (byte)(1 << bit);
                KeyUnwrapException e = Assert.Throws<KeyUnwrapException>(() => bucket.UnwrapDataKey(blob));
                Assert.Equal(i == 0 ? KeyUnwrapFailure.Format : i < 9 ? KeyUnwrapFailure.UnknownKey : KeyUnwrapFailure.Damaged,
                    e.Failure);
                blob[i] ^= (byte)(1 << bit);
            }
        }
        bucket.UnwrapDataKey(blob).Dispose();
        for (int length = 0; length < blob.Length; length++)
            Assert.Throws<KeyUnwrapException>(() => bucket.UnwrapDataKey(blob.AsSpan(0, length)));
    }

    [Fact]
    public void Secrets_of_every_length_should_wrap()
    {
        using KeyWrap wrap = new(Bytes(1), "test");
        byte[] room = new byte[KeyWrap.SecretBytesMax];
        for (int length = 1; length <= KeyWrap.SecretBytesMax; length++)
        {
            byte[] secret = Noise.Next(length);
            Assert.Equal(length, wrap.Unwrap(wrap.Wrap(secret), room));
            Assert.Equal(secret, room[..length]);
        }
        Assert.Throws<ArgumentOutOfRangeException>(() => wrap.Wrap([]));
        Assert.Throws<ArgumentOutOfRangeException>(() => wrap.Wrap(new byte[KeyWrap.SecretBytesMax + 1]));
    }

    [Fact]
    public void Purposes_should_not_mix()
    {
        using MasterKeys master = new(new MasterKey(Bytes(3)));
        foreach (KeyPurpose purpose in Enum.GetValues<KeyPurpose>())
        {
            byte[] blob = master.Wrap(purpose, Bytes(9));
            Assert.Equal(Bytes(9), master.Unwrap(purpose, blob));
            foreach (KeyPurpose other in Enum.GetValues<KeyPurpose>().Except([purpose]))
            {
                Assert.False(master.Holds(other, KeyWrap.KeyIdOf(blob)));
                Assert.Equal(KeyUnwrapFailure.UnknownKey, FailureOf(other, blob));

                // Anybody can change the key id of a blob.
                Assert.Equal(KeyUnwrapFailure.Damaged, FailureOf(other, [.. master.Wrap(other, Bytes(1))[..9], .. blob[9..]]));
            }
        }

        KeyUnwrapFailure FailureOf(KeyPurpose purpose, byte[] blob)
            => Assert.Throws<KeyUnwrapException>(() => master.Unwrap(purpose, blob)).Failure;
    }

    [Fact]
    public void Rotation_should_unwrap_old_and_wrap_new()
    {
        using MasterKeys before = new(new MasterKey(Bytes(1)));
        using MasterKeys between = new(new MasterKey(Bytes(2)), new MasterKey(Bytes(1)));
        using MasterKeys after = new(new MasterKey(Bytes(2)));
        using BucketKey bucket = BucketKey.Generate(3);
        byte[] old = before.WrapBucketKey(bucket);
        Assert.True(before.IsCurrent(old));
        Assert.False(between.IsCurrent(old));
        using BucketKey unwrapped = between.UnwrapBucketKey(old, 3);
        Assert.Equal((bucket.KeyId, 3U), (unwrapped.KeyId, unwrapped.Version));
        byte[] renewed = between.WrapBucketKey(unwrapped);
        Assert.True(between.IsCurrent(renewed));
        after.UnwrapBucketKey(renewed, 3).Dispose();
        Assert.Equal(KeyUnwrapFailure.UnknownKey, Assert.Throws<KeyUnwrapException>(() => after.UnwrapBucketKey(old, 3)).Failure);
        Assert.Equal(between.All[1].Fingerprint(Cluster), before.Current.Fingerprint(Cluster));
        Assert.Equal(renewed, between.WrapAnew(old));
        byte[] secret = before.Wrap(KeyPurpose.StoredSecret, "correct horse"u8);
        Assert.Equal(after.Wrap(KeyPurpose.StoredSecret, "correct horse"u8), between.WrapAnew(secret));
    }

    [Fact]
    public void Cluster_should_decide_which_key_wraps()
    {
        using MasterKeys keys = new(new MasterKey(Bytes(1)), new MasterKey(Bytes(2)));
        using MasterKey second = new(Bytes(2)), third = new(Bytes(3));
        Assert.True(keys.Follow(Cluster, second.Fingerprint(Cluster), new HashSet<ulong>()));
        Assert.Equal(second.Id, keys.Current.Id);
        Assert.False(keys.Follow(Cluster, third.Fingerprint(Cluster), new HashSet<ulong>()));
        Assert.Equal(second.Id, keys.Current.Id);
    }

    [Fact]
    public void Key_that_is_needed_should_not_be_given_up()
    {
        using MasterKeys keys = new(new MasterKey(Bytes(1)), new MasterKey(Bytes(2))), one = new(new MasterKey(Bytes(2)));
        using MasterKey second = new(Bytes(2));
        ulong first = keys.Current.Id;
        byte[] old = keys.Wrap(KeyPurpose.StoredSecret, "s"u8);
        Assert.True(keys.Follow(Cluster, second.Fingerprint(Cluster), new HashSet<ulong> { first }));
        Assert.Contains(MasterKey.NameOf(first), Assert.Throws<MasterKeyException>(() => keys.Renew(one)).Message, StringComparison.Ordinal);
        Assert.Equal("s"u8, keys.Unwrap(KeyPurpose.StoredSecret, old));
        Assert.True(keys.Follow(Cluster, second.Fingerprint(Cluster), new HashSet<ulong>()));
        keys.Renew(new MasterKeys(new MasterKey(Bytes(3)), new MasterKey(Bytes(2))));
        Assert.Equal(second.Id, keys.Current.Id);
        Assert.False(keys.Holds(KeyPurpose.StoredSecret, KeyWrap.KeyIdOf(old)));
        Assert.True(keys.Holds(KeyPurpose.StoredSecret, second.SecretsId));

        // A cache or a job may have read it before the rotation.
        Assert.Equal("s"u8, keys.Unwrap(KeyPurpose.StoredSecret, old));
        Assert.True(keys.IsCurrent(keys.WrapAnew(old)));
    }

    [Fact]
    public void Fingerprint_should_depend_on_key_and_cluster()
    {
        using MasterKey a = new(Bytes(1)), b = new(Bytes(2));
        Assert.NotEqual(a.Fingerprint(Cluster), b.Fingerprint(Cluster));
        Assert.NotEqual(a.Fingerprint(Cluster), a.Fingerprint(Guid.Empty));
    }

    [Fact]
    public void Mark_should_depend_on_key_and_text_and_be_shared_during_a_rotation()
    {
        using MasterKeys before = new(new MasterKey(Bytes(1))), between = new(new MasterKey(Bytes(2)), new MasterKey(Bytes(1)));
        Assert.Equal(before.Marks("text"u8), between.Marks("text"u8)[MasterKey.FingerprintBytes..]);
        Assert.NotEqual(before.Marks("text"u8), between.Marks("text"u8)[..MasterKey.FingerprintBytes]);
        Assert.NotEqual(before.Marks("text"u8), before.Marks("texu"u8));
    }

    [Fact]
    public void Keys_should_be_zeroed_and_dead_after_dispose()
    {
        SecretBytes secret = new(Bytes(1));
        Span<byte> view = secret.Span;
        secret.Dispose();
        Assert.False(view.ContainsAnyExcept((byte)0));
        Assert.Throws<ObjectDisposedException>(() => secret.Span.Length);
        BucketKey bucket = BucketKey.Generate(1);
        bucket.Dispose();
        Assert.Throws<ObjectDisposedException>(() => bucket.WrapDataKey(DataKey.Generate()));
    }

    [Fact]
    public void Bad_sets_of_master_keys_should_be_refused()
    {
        Assert.Throws<MasterKeyException>(() => new MasterKeys());
        Assert.Throws<MasterKeyException>(() => new MasterKeys(new MasterKey(Bytes(1)), new MasterKey(Bytes(1))));
        Assert.Throws<ArgumentException>(() => new MasterKey(new byte[31]));
    }
}
