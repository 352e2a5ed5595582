# shellcheck shell=sh
# Configures MySQL with one table, small files, and an option for old clients that version 8.4 no longer has: mysqld.sh PORT
options='--datadir=/var/lib/mysqld/data --innodb-redo-log-capacity=8M --skip-log-bin --secure-file-priv=NULL'
cat >/etc/mysqld/init.sql <<END
CREATE DATABASE words;
CREATE TABLE words.words (word text);
CREATE USER owner;
GRANT ALL ON words.* TO owner;
END
# shellcheck disable=SC2086 # a list
runuser -u mysqld -- mysqld --initialize-insecure --init-file=/etc/mysqld/init.sql $options
echo "ARGS=$options --port=$1 --socket=/var/lib/mysqld/socket --skip-mysqlx --skip-name-resolve" \
    --default-authentication-plugin=mysql_native_password >/etc/default/mysqld
