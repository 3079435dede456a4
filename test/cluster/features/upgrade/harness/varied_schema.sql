-- The variable "space" is an empty directory.
set synchronous_commit = off;
create tablespace space location :'space';
create role owner login password 'secret';
create extension amcheck;
create extension pg_visibility;
create extension hstore;
create type mood as enum ('sad', 'fine');
alter type mood add value 'glad' before 'fine';
create domain positive as int check (value > 0);

create table documents (
  id bigint generated always as identity primary key using index tablespace space,
  body text, tags int[], at point, attributes hstore, mood mood, amount positive, dropped text,
  doubled int generated always as (amount * 2) stored);
alter table documents alter body set storage external, alter amount set (n_distinct = 5), owner to owner;
insert into documents (body, tags, at, attributes, mood, amount, dropped)
  select repeat(md5(i::text), 100), array[i % 7, i % 11], point(i, i), hstore('i', i::text), 'glad', i, 'x'
    from generate_series(1, 500) i;
alter table documents drop dropped, add added int default 7;
create index on documents using gin (tags) with (fastupdate = off);
create index on documents using gist (at);
create index on documents using spgist (at);
create index on documents using hash (id);
create index on documents using brin (id);
create index on documents (length(body)) where amount > 10;
create statistics correlated on amount, doubled from documents;

create table parts (id int primary key, document bigint references documents) partition by hash (id);
create table part0 partition of parts for values with (modulus 2, remainder 0);
create table part1 partition of parts for values with (modulus 2, remainder 1) tablespace space;
insert into parts select i, 1 + i % 500 from generate_series(1, 5000) i;
create materialized view totals as select document, count(*) from parts group by 1 order by 1;
create unlogged table cache (id serial primary key, body text);
insert into cache (body) values ('lost in an upgrade');
select count(lo_from_bytea(0, convert_to(repeat(md5(i::text), 2000), 'utf8'))) from generate_series(1, 20) i;
create sequence counter;
select setval('counter', 4711), setval('documents_id_seq', 500);

-- These relations get other file numbers than their OIDs.
vacuum full pg_largeobject, pg_class, part0;
vacuum (freeze, analyze);

-- Only the transaction logs show which of these rows are visible.
begin;
select count(*) from (select from documents where id < 50 for share) locked;
savepoint creates_multixacts;
update documents set mood = 'sad' where id < 50;
commit;
begin;
delete from parts where id < 100;
rollback;

create database "-second one" template template0 encoding 'LATIN1' locale 'C' tablespace space owner owner;
alter database "-second one" set work_mem = '5MB';
\connect -reuse-previous=on "dbname='-second one'"
create extension amcheck;
create table other (n int primary key, filler char(10));
insert into other select generate_series(1, 1000);
alter table other alter n type bigint;
